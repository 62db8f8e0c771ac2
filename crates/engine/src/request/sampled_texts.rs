//! The texts of a sampled request, and which of them a result may have.
//!
//! A label is left out of all requests if its name is that of a credential, or if one of its values
//! repeats a secret, a cookie, a cell or a captured value. A value that only one user has received
//! may be that user's own, and is masked.

use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::secret::{ForeignText, Redactor, is_secret_header, mask_if_random, quotable_parts};
use fwit_quantities::units::{Micros, parse_decimal};
use fwit_run_file::sampled_requests::{OWN_VALUE, SampledRequest, Text};
use fwit_stats::error_groups::DataLine;

/// Of a name, a key or an ID, bytes.
const MAX_TEXT_BYTES: usize = 100;
const SERVER_TIMING: &str = "server-timing";

#[derive(Debug, Default)]
pub(crate) struct SampledTexts {
    /// Lines of `name:value`: the generated values of the URL, and then the response's headers.
    labels: ForeignText,
    has_headers: bool,
    /// Those whose values have repeated a secret. At the end, some secrets are no longer known.
    private_names: Vec<String>,
    id: ForeignText,
    key: ForeignText,
    user: User,
}

/// Whose request it is. Without any part, each request may be another user's.
#[derive(Clone, Debug, Default)]
pub(crate) struct User {
    /// Only if clients have their own credentials or cookies.
    pub client: Option<u32>,
    pub data_lines: Vec<DataLine>,
}

fn parse_labels(lines: &str) -> impl Iterator<Item = (&str, &str)> {
    lines.lines().filter_map(|line| line.split_once(':'))
}

fn is_secret_label(name: &str) -> bool {
    let name = name.trim_start_matches('?');
    is_secret_header(name) || name.eq_ignore_ascii_case("set-cookie")
}

/// The names, in lower case, of the labels that repeat a secret.
fn names_with_secrets(labels: &str, redactor: &Redactor) -> Vec<String> {
    if !redactor.has_known_secret(labels) {
        return Vec::new();
    }
    let private = labels.lines().filter(|line| redactor.has_known_secret(line));
    private.flat_map(parse_labels).map(|(name, _)| name.to_ascii_lowercase()).collect()
}

fn truncate(text: &str) -> Text {
    text[..text.floor_char_boundary(MAX_TEXT_BYTES)].into()
}

impl SampledTexts {
    /// `redactor` has the secrets of the session and of the request.
    pub fn new(
        url_values: &[(String, &str)],
        headers: Option<&ForeignText>,
        (id, key): (Option<&ForeignText>, &str),
        user: User,
        redactor: &Redactor,
    ) -> SampledTexts {
        let mut labels =
            String::from_iter(url_values.iter().flat_map(|(name, value)| [name, ":", value, "\n"]));
        labels += headers.map_or("", ForeignText::unmasked);
        let id =
            id.filter(|id| !redactor.has_known_secret(id.unmasked())).cloned().unwrap_or_default();
        SampledTexts {
            private_names: names_with_secrets(&labels, redactor),
            labels: labels.into(),
            has_headers: headers.is_some(),
            id,
            key: key.into(),
            user,
        }
    }

    /// Has the secrets in its own labels. Only the requests that remain at the end need it.
    fn own_redactor(&self, secret_names: &BTreeSet<&str>) -> Redactor {
        if secret_names.is_empty() {
            return Redactor::default();
        }
        let labels = parse_labels(self.labels.unmasked());
        let secrets = labels.filter(|(name, _)| secret_names.contains(name));
        // The attributes of a cookie are no secrets.
        let secrets =
            secrets.flat_map(|(_, value)| quotable_parts(value.split(';').next().unwrap_or(value)));
        Redactor::default().with_secrets(&Vec::from_iter(secrets))
    }

    /// By name in lower case. A repeated header's values are joined, as in a browser.
    fn labels(&self) -> BTreeMap<String, String> {
        let mut labels = BTreeMap::<String, String>::new();
        for (name, value) in parse_labels(self.labels.unmasked()).filter(|(_, it)| !it.is_empty()) {
            let joined = labels.entry(name.to_ascii_lowercase()).or_default();
            joined.extend([if joined.is_empty() { "" } else { ", " }, value]);
        }
        labels
    }
}

/// The users that have received a text.
struct Receivers<'a> {
    first: &'a User,
    has_other_client: bool,
    has_other_lines: bool,
}

impl<'a> Receivers<'a> {
    fn add(
        known: &mut BTreeMap<(&'a str, &'a str), Receivers<'a>>,
        text: (&'a str, &'a str),
        user: &'a User,
    ) {
        let add_later = |known: &mut Receivers| {
            known.has_other_client |= user.client.is_none() || user.client != known.first.client;
            known.has_other_lines |=
                user.data_lines.is_empty() || user.data_lines != known.first.data_lines;
        };
        let first = Receivers { first: user, has_other_client: false, has_other_lines: false };
        known.entry(text).and_modify(add_later).or_insert(first);
    }

    fn are_several(&self) -> bool {
        self.has_other_client && self.has_other_lines
    }
}

/// The name and the duration of each entry of `Server-Timing` that has one.
fn parse_server_timings(value: &str) -> impl Iterator<Item = (&str, Micros)> {
    value.split(',').filter_map(|entry| {
        let mut parts = entry.split(';').map(str::trim);
        let name = parts.next()?;
        let ms =
            parts.find_map(|part| parse_decimal(part.strip_prefix("dur=")?.trim_matches('"')))?;
        Some((name, Micros::from_millis(ms)))
    })
}

/// Gives each request its texts. `redactor` has the secrets of the session.
pub(crate) fn add_texts(requests: &mut [(SampledRequest, &SampledTexts)], redactor: &Redactor) {
    /// Servers round to whole milliseconds.
    const ROUNDING_US: u64 = 1_000;
    let labels = Vec::from_iter(requests.iter().map(|(_, texts)| texts.labels()));
    let texts = Vec::from_iter(requests.iter().map(|(_, texts)| *texts));
    // Whether a name is secret can depend on its capitals, as in `apiKey`.
    let names = texts.iter().flat_map(|it| parse_labels(it.labels.unmasked()));
    let mut secret_names = BTreeSet::new();
    secret_names.extend(names.map(|(name, _)| name));
    secret_names.retain(|name| is_secret_label(name));
    let own_redactors = Vec::from_iter(texts.iter().map(|it| it.own_redactor(&secret_names)));
    let repeating = Vec::from_iter(
        (texts.iter().zip(&own_redactors))
            .flat_map(|(texts, own)| names_with_secrets(texts.labels.unmasked(), own)),
    );
    let private = texts.iter().flat_map(|it| &it.private_names).chain(&repeating);
    let mut private = BTreeSet::from_iter(private.map(String::as_str));
    // The names of server timings are listed under an empty label.
    let mut receivers = BTreeMap::new();
    for (labels, texts) in labels.iter().zip(&texts) {
        let timings = labels.get(SERVER_TIMING).into_iter().flat_map(|it| parse_server_timings(it));
        let all = labels
            .iter()
            .map(|(name, value)| (&**name, &**value))
            .chain(timings.map(|(name, _)| ("", name)));
        all.for_each(|text| Receivers::add(&mut receivers, text, &texts.user));
    }

    let mut shown = BTreeMap::<(&str, &str), (Text, Text)>::new();
    for ((name, value), _) in receivers.iter().filter(|(_, receivers)| receivers.are_several()) {
        let line = format!("{name}: {value}");
        if is_secret_label(name) || redactor.redact(&line.as_str().into()) != line {
            private.insert(name);
        }
        shown.insert(
            (name, value),
            (truncate(&mask_if_random(name)), truncate(&mask_if_random(value))),
        );
    }
    let mut own_values = BTreeMap::<&str, usize>::new();
    for ((name, _), _) in receivers.iter().filter(|(_, receivers)| !receivers.are_several()) {
        *own_values.entry(name).or_default() += 1;
    }
    let label_of = |(name, value): (&String, &String)| {
        let is_label = own_values
            .get(&**name)
            .is_none_or(|count| *count <= fwit_run_file::sampled_requests::MAX_LABEL_VALUES);
        let ((first_name, _), (shown_name, _)) = shown.range((&**name, "")..).next()?;
        let own = || (shown_name.clone(), Text::from(OWN_VALUE));
        (is_label && first_name == name && !private.contains(&**name))
            .then(|| shown.get(&(&**name, &**value)).cloned().unwrap_or_else(own))
    };
    let has_timings = !private.contains(SERVER_TIMING) && !private.contains("");
    for (((request, texts), labels), own) in requests.iter_mut().zip(&labels).zip(&own_redactors) {
        request.has_headers = texts.has_headers;
        request.labels = labels.iter().filter_map(label_of).collect();
        let timings = labels
            .get(SERVER_TIMING)
            .filter(|_| has_timings)
            .into_iter()
            .flat_map(|it| parse_server_timings(it));
        // A longer time is that of another request, whose response a cache repeats.
        let timings = timings.filter(|(_, time)| time.0 <= request.took_us + ROUNDING_US);
        let timings = BTreeMap::from_iter(
            timings.filter_map(|(name, time)| Some((shown.get(&("", name))?.1.clone(), time.0))),
        );
        if !timings.is_empty() {
            request.server_us = timings.into_iter().collect();
        }
        let mask = |text: &ForeignText| {
            if text.is_empty() { Text::default() } else { truncate(&redactor.redact(text)) }
        };
        request.key = mask(&texts.key);
        if !own.has_known_secret(texts.id.unmasked()) {
            request.id = mask(&texts.id);
        }
        let lines =
            texts.user.data_lines.iter().map(|DataLine { file, line }| format!("{file}:{line}"));
        request.data_lines = truncate(&Vec::from_iter(lines).join(" "));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each response has its client, its headers, and the private texts of its request.
    fn sample(responses: &[(Option<u32>, &str, &[&str])]) -> Vec<SampledRequest> {
        let session = Redactor::default().with_secrets(&["hunter-two".into()]);
        let texts = Vec::from_iter(responses.iter().map(|(client, headers, private)| {
            let redactor = session
                .clone()
                .with_secrets(&Vec::from_iter(private.iter().map(|it| it.to_string())));
            let user = User { client: *client, data_lines: Vec::new() };
            SampledTexts::new(&[], Some(&(*headers).into()), (None, ""), user, &redactor)
        }));
        let mut requests = Vec::from_iter(
            texts.iter().map(|it| (SampledRequest::new("get".into(), 0, 9_000), it)),
        );
        add_texts(&mut requests, &session);
        requests.into_iter().map(|(request, _)| request).collect()
    }

    fn labels_of(request: &SampledRequest) -> Vec<String> {
        request.labels.iter().map(|(name, value)| format!("{name}={value}")).collect()
    }

    #[test]
    fn a_header_that_has_repeated_anything_private_is_no_label() {
        let headers = "X-Cache:HIT\nSet-Cookie:sid=plain-session; Path=/\nX-Session:plain-session\n\
            X-Echo:Bearer hunter-two\nX-Tenant:acme\nX-Api-Key:other\nX-Path:/\n";
        let requests =
            sample(&[(None, headers, &["acme"]), (None, headers, &[]), (None, headers, &[])]);
        for request in &requests {
            assert_eq!(labels_of(request), ["x-cache=HIT", "x-path=/"]);
        }
    }

    #[test]
    fn an_id_that_repeats_a_cookie_of_its_response_is_left_out() {
        let headers = "Set-Cookie:sid=plain-session\n".into();
        for (id, kept) in [("plain-session", ""), ("r-17", "r-17")] {
            let (id, none) = (id.into(), Redactor::default());
            let texts =
                SampledTexts::new(&[], Some(&headers), (Some(&id), ""), User::default(), &none);
            let mut requests = [(SampledRequest::new("get".into(), 0, 9), &texts)];
            add_texts(&mut requests, &none);
            assert_eq!(&*requests[0].0.id, kept);
        }
    }

    #[test]
    fn a_value_of_one_client_is_masked_and_a_random_one_has_its_fingerprint() {
        let requests = sample(&[
            (Some(0), "X-User:ann\nX-Pool:a\nX-Build:Zk81hQx7Lp02MvR9aTe4\n", &[]),
            (Some(0), "X-User:ann\nX-Pool:a\n", &[]),
            (Some(1), "X-User:bob\nX-Pool:a\nX-Build:Zk81hQx7Lp02MvR9aTe4\n", &[]),
            (Some(2), "X-User:eve\nX-Pool:eves-own\n", &[]),
        ]);
        let build =
            format!("x-build=left-out-{}", fwit_plan::secret::fingerprint("Zk81hQx7Lp02MvR9aTe4"));
        assert_eq!(labels_of(&requests[0]), [&build, "x-pool=a"]);
        assert_eq!(labels_of(&requests[3]), ["x-pool=…"]);
    }

    #[test]
    fn server_timings_are_kept_unless_they_exceed_their_request() {
        let headers = "Server-Timing:db;dur=7.5, cached;dur=400\nserver-timing:app;desc=x;dur=1\n";
        let requests = sample(&[(None, headers, &[]), (None, headers, &[])]);
        assert_eq!(requests[0].server_us, [("app".into(), 1_000), ("db".into(), 7_500)]);
    }
}
