//! The names under which the operations of an API are shown.

use std::collections::{BTreeMap, BTreeSet};

use fwit_analysis::run::api::is_api;
use fwit_analysis::run::view::RunView;
use fwit_plan::plan::serialization::PlanFile;
use fwit_plan::protocol::edit::unique_operation_name;
use fwit_plan::protocol::file::OperationSpec;
use fwit_plan::secret::redact_path;

const MAX_LABEL_CHARS: usize = 80;

/// `GET /items/{id}` for each operation whose name fwit has generated. Users' own names stay.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EndpointLabels {
    labels: BTreeMap<String, String>,
    /// The names of all operations.
    operations: BTreeSet<String>,
}

impl EndpointLabels {
    /// An operation that is another request in another run keeps its name.
    pub(crate) fn new(runs: &[&RunView]) -> EndpointLabels {
        let plans = Vec::from_iter(runs.iter().filter(|run| is_api(run)).map(|run| &run.file.plan));
        let mut labels = EndpointLabels::from_plans(&plans);
        labels
            .operations
            .extend(runs.iter().flat_map(|run| &run.ops).map(|(name, _)| name.clone()));
        labels
    }

    /// For the plans of APIs.
    pub(crate) fn from_plans(plans: &[&PlanFile]) -> EndpointLabels {
        let protocols = plans.iter().flat_map(|plan| &plan.cluster.custom);
        let mut found = BTreeMap::<&String, BTreeSet<Option<String>>>::new();
        for operation in protocols.flat_map(|protocol| &protocol.operations) {
            found.entry(&operation.name).or_default().insert(label_of(operation));
        }
        let unambiguous = found.into_iter().filter(|(_, labels)| labels.len() == 1);
        let labels = Vec::from_iter(
            unambiguous.filter_map(|(name, mut labels)| Some((name, labels.pop_first()??))),
        );
        let distinct = labels.iter().map(|(name, label)| {
            let is_shared = labels.iter().filter(|(_, other)| other == label).count() > 1;
            ((*name).clone(), if is_shared { format!("{label} ({name})") } else { label.clone() })
        });
        let operations = labels.iter().map(|(name, _)| (*name).clone()).collect();
        EndpointLabels { labels: distinct.collect(), operations }
    }

    pub fn of<'a>(&'a self, operation: &'a str) -> &'a str {
        self.labels.get(operation).map_or(operation, String::as_str)
    }

    /// For a sentence. Tables have the whole label.
    pub(crate) fn short_label_of(&self, operation: &str) -> String {
        let all = Vec::from_iter(self.operations.iter().map(|other| self.of(other)));
        shorten_distinctly(self.of(operation), &all)
    }

    /// For a step of a flow. A long label loses its query, and the name that follows it.
    pub(crate) fn step_label_of<'a>(&'a self, operation: &'a str) -> &'a str {
        let label = self.of(operation);
        if label.chars().count() <= MAX_WHOLE_CHARS {
            return label;
        }
        label.split('?').next().unwrap_or(label).trim_end_matches(&format!(" ({operation})"))
    }

    /// Replaces the quoted names of operations with their short labels.
    pub(crate) fn apply_to(&self, text: &str) -> String {
        let mut text = text.to_owned();
        for operation in &self.operations {
            let quoted = format!("“{operation}”");
            if text.contains(&quoted) {
                text = text.replace(&quoted, &format!("“{}”", self.short_label_of(operation)));
            }
        }
        text
    }
}

fn label_of(operation: &OperationSpec) -> Option<String> {
    let generated = unique_operation_name("", &operation.request, &mut BTreeSet::new());
    let suffix = operation.name.strip_prefix(&generated)?;
    let is_numbered = suffix.strip_prefix('_').is_some_and(|number| number.parse::<u32>().is_ok());
    if !suffix.is_empty() && !is_numbered {
        return None;
    }
    let path = simplify_placeholders(&redact_path(&operation.request.path));
    let label = format!("{} {path}", operation.request.method.name());
    Some(match label.char_indices().nth(MAX_LABEL_CHARS) {
        Some((end, _)) => format!("{}…", &label[..end]),
        None => label,
    })
}

/// `${key}` becomes `{id}`, and `${users.name|raw}` becomes `{name}`.
fn simplify_placeholders(path: &str) -> String {
    let mut parts = path.split("${");
    let mut simplified = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (placeholder, rest) = part.split_once('}').unwrap_or((part, ""));
        let name = placeholder.split(['|', ':', '(']).next().unwrap_or_default();
        simplified += &match name.rsplit('.').next().unwrap_or_default() {
            "$" => format!("${rest}"),
            "key" => format!("{{id}}{rest}"),
            name => format!("{{{name}}}{rest}"),
        };
    }
    simplified
}

/// A name up to this length is never shortened.
const MAX_WHOLE_CHARS: usize = 48;
/// The lengths to try, until a name differs from the others.
const SHORT_LENGTHS: [usize; 3] = [36, 60, 90];
const SEPARATORS: [char; 4] = ['/', ' ', '?', '&'];

/// `GET /…/machines/{id}/sizes`. The result fits no other name of `all`.
fn shorten_distinctly(name: &str, all: &[&str]) -> String {
    let length = name.chars().count();
    if length <= MAX_WHOLE_CHARS {
        return name.into();
    }
    for short_length in SHORT_LENGTHS.into_iter().filter(|short| *short < length) {
        let (start, end) = ends_of(name, short_length);
        let fits =
            |other: &&str| *other != name && other.starts_with(start) && other.ends_with(end);
        if !all.iter().any(fits) {
            return format!("{start}…{end}");
        }
    }
    name.into()
}

/// Whole words if possible, with at most `length` bytes together. The end of a path says more.
fn ends_of(name: &str, length: usize) -> (&str, &str) {
    let start_length = length / 3;
    let start = &name[..name.floor_char_boundary(start_length)];
    let end = &name[name.ceil_char_boundary(name.len() - (length - start_length))..];
    (
        start.rfind(SEPARATORS).map_or(start, |last| &start[..=last]),
        end.trim_end_matches(SEPARATORS).find(SEPARATORS).map_or(end, |first| &end[first..]),
    )
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use fwit_analysis::run::sample::sample_run_view;
    use serde_json::json;

    use super::*;

    fn api(operations: &[(&str, &str)]) -> RunView {
        let operations = Vec::from_iter(operations.iter().map(|(name, path)| {
            json!({"name": name, "kind": "read", "key": "any", "request": {"method": "GET", "path": path}})
        }));
        let mut run = sample_run_view("a", 1.0);
        let protocol = json!({"title": "API", "operations": operations});
        run.file.plan.cluster.custom = Some(serde_json::from_value(protocol).unwrap());
        run
    }

    #[test]
    fn generated_names_become_requests_without_secrets() {
        let run = api(&[
            ("get_items", "/items/${key}"),
            ("get_items_2", "/items?limit=10&user=${users.name|raw}"),
            ("browse", "/items"),
            ("get_me", "/me?access_token=s3cr3t-value"),
            ("get_a", "/a"),
            ("get_a_2", "/a"),
        ]);
        let labels = EndpointLabels::new(&[&run]);
        assert_eq!(labels.of("get_items"), "GET /items/{id}");
        assert_eq!(labels.of("get_items_2"), "GET /items?limit=10&user={name}");
        assert_eq!(labels.of("browse"), "browse");
        assert!(
            labels.of("get_me").starts_with("GET /me?") && !labels.of("get_me").contains("s3cr3t")
        );
        assert_eq!(labels.of("get_a_2"), "GET /a (get_a_2)");
        assert_eq!(labels.apply_to("“get_items” is slower"), "“GET /items/{id}” is slower");
    }

    #[test]
    fn a_name_that_stands_for_different_requests_stays() {
        let runs = [api(&[("get_items", "/v1/items")]), api(&[("get_items", "/v2/items")])];
        assert_eq!(EndpointLabels::new(&[&runs[0], &runs[1]]).of("get_items"), "get_items");
    }

    #[test]
    fn a_long_name_is_shortened_only_in_sentences() {
        let name = format!("GET {}/sizes", "/segment".repeat(20));
        let mut run = sample_run_view("a", 1.0);
        run.ops = vec![(name.clone(), fwit_plan::protocol::OperationKind::Read)];
        let labels = EndpointLabels::new(&[&run]);
        assert_eq!(labels.of(&name), name);
        assert_eq!(
            labels.apply_to(&format!("“{name}” rose")),
            "“GET /…/segment/segment/sizes” rose"
        );
    }

    #[test]
    fn names_stay_distinct_wherever_they_differ() {
        let name_with_mark_at = |position| {
            String::from_iter(
                (0..20).map(|index| if index == position { "/größe" } else { "/änderung" }),
            )
        };
        let names = Vec::from_iter((0..20).map(name_with_mark_at));
        let all = Vec::from_iter(names.iter().map(String::as_str));
        let short = BTreeSet::from_iter(all.iter().map(|name| shorten_distinctly(name, &all)));
        assert_eq!(short.len(), names.len());
        assert!(short.contains("/änderung/…/änderung/größe"), "{short:?}");
    }
}
