//! The short form of a plan: a `url` and its `steps`. It is only a spelling of a plan with one flow.

mod step;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use self::step::{SetupStep, ShortStep};
use super::file::LoadSection;
use super::problem::ValidationProblem;
use crate::protocol::edit::{FLOW_NAME, unique_operation_name};
use crate::protocol::file::{AuthSpec, FlowStepSpec, LoginSpec, ProtocolFile};
use crate::protocol::{CUSTOM_PROTOCOL, MAX_FLOW_STEPS, MAX_OPERATIONS};

const PROTOCOL_PATH: &str = "cluster.custom";

/// The fields that take the place of `cluster`.
#[derive(Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(super) struct ShortForm {
    /// The base URL of the server, or a list with one for each node.
    url: Value,
    /// If true, each client keeps the cookies of its login or setup, which needs the native engine.
    /// If false, no cookies are kept. By default, each native pass keeps its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    cookies: Option<bool>,
    /// By default, the API key is a bearer token.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    auth: Option<AuthSpec>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    login: Option<LoginSpec>,
    /// Requests that each client sends once before the load.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    client_setup: Vec<SetupStep>,
    /// The requests of the flow `main`, in order.
    steps: Vec<ShortStep>,
}

pub(super) struct Expansion {
    pub cluster: Value,
    /// Paths in the expanded plan, and where the user has written those fields. Outer ones first.
    pub sources: Vec<(String, String)>,
}

impl ShortForm {
    pub const FIELDS: [&str; 6] = ["url", "cookies", "auth", "login", "client_setup", "steps"];

    pub fn expand(&self) -> Result<Expansion, ValidationProblem> {
        let protocol = self.to_protocol()?;
        let mut sources =
            vec![("cluster".to_owned(), "url".to_owned()), ("cluster.nodes".into(), "url".into())];
        let urls = self.url.as_array().map_or(std::slice::from_ref(&self.url), Vec::as_slice);
        if !self.url.is_array() {
            sources.extend(
                ["cluster.nodes.0", "cluster.nodes.0.url"].map(|path| (path.into(), "url".into())),
            );
        }
        let mut add = |saved: &str, written: &str| {
            sources.push((format!("{PROTOCOL_PATH}.{saved}"), written.into()));
        };
        ShortForm::FIELDS.iter().for_each(|field| add(field, field));
        add("operations", "steps");
        add(&format!("flows.{FLOW_NAME}"), "steps");
        for (op, spec) in protocol.operations.iter().enumerate() {
            let first_use = protocol.flows[FLOW_NAME]
                .iter()
                .position(|step| step.operation() == spec.name)
                .unwrap_or_default();
            for (saved, written) in self.steps[first_use].field_sources() {
                add(&format!("operations.{op}{saved}"), &format!("steps.{first_use}{written}"));
            }
        }
        Ok(Expansion {
            cluster: json!({ "dialect": CUSTOM_PROTOCOL, "nodes": urls, "custom": protocol }),
            sources,
        })
    }

    fn to_protocol(&self) -> Result<ProtocolFile, ValidationProblem> {
        let names = BTreeSet::from_iter(self.steps.iter().flat_map(|step| &step.name));
        let different = names.len() + self.steps.iter().filter(|step| step.name.is_none()).count();
        if !(1..=MAX_OPERATIONS).contains(&different) || self.steps.len() > MAX_FLOW_STEPS {
            let message = format!(
                "needs 1 to {MAX_OPERATIONS} steps, such as “- get: /”. Steps that repeat a name \
                 count once, up to {MAX_FLOW_STEPS} in all"
            );
            return Err(ValidationProblem::new("steps", message));
        }
        let mut file = ProtocolFile {
            auth: Some(self.auth.clone().unwrap_or_else(AuthSpec::bearer)),
            login: self.login.clone(),
            cookies: self.cookies,
            client_setup: self.client_setup.iter().map(|step| step.0.clone()).collect(),
            no_status_requests: true,
            ..ProtocolFile::new("HTTP", Vec::new())
        };
        let mut taken = BTreeSet::from_iter(self.steps.iter().filter_map(|step| step.name.clone()));
        taken.insert(FLOW_NAME.into());
        let mut flow = Vec::new();
        for (index, step) in self.steps.iter().enumerate() {
            let problem = |message| ValidationProblem::new(format!("steps.{index}"), message);
            let mut operation = step.to_operation().map_err(problem)?;
            operation.name = step
                .name
                .clone()
                .unwrap_or_else(|| unique_operation_name("", &operation.request, &mut taken));
            flow.push(FlowStepSpec::from(step.to_options(&operation.name)));
            match file.find_operation(&operation.name) {
                _ if operation.name == FLOW_NAME => {
                    return Err(problem(format!(
                        "“{FLOW_NAME}” is the name of the whole flow: choose another"
                    )));
                }
                None => file.operations.push(operation),
                Some(earlier) if *earlier == operation => {}
                Some(_) => {
                    return Err(problem(format!(
                        "a different step is called “{}” too: rename one",
                        operation.name
                    )));
                }
            }
        }
        file.flows.insert(FLOW_NAME.into(), flow);
        Ok(file)
    }

    /// `None` unless it sends the same requests as the protocol, and judges them alike.
    pub fn from_protocol(url: Value, protocol: &ProtocolFile) -> Option<ShortForm> {
        let mut file = protocol.clone();
        crate::protocol::copy_shared_headers_to_login(&mut file);
        let shared = std::mem::take(&mut file.headers);
        let setup = file.client_setup.iter_mut().map(|step| &mut step.request);
        let operations = file.operations.iter_mut().map(|spec| &mut spec.request);
        for request in operations.chain(setup) {
            request.headers = shared.clone().into_iter().chain(request.headers.clone()).collect();
        }
        file.operations.iter_mut().for_each(|spec| step::move_type_to_headers(&mut spec.request));

        let flow = file.flows.get(FLOW_NAME)?;
        file.operations
            .sort_by_cached_key(|spec| flow.iter().position(|step| step.operation() == spec.name));
        let steps = flow.iter().map(|step| {
            let is_repeated =
                flow.iter().filter(|other| other.operation() == step.operation()).count() > 1;
            Some(ShortStep::new(
                file.find_operation(step.operation())?,
                step.to_options(),
                is_repeated,
            ))
        });
        let short = ShortForm {
            url,
            cookies: file.cookies,
            auth: file.auth.clone().filter(|auth| *auth != AuthSpec::bearer()),
            login: file.login.clone(),
            client_setup: file.client_setup.iter().cloned().map(SetupStep).collect(),
            steps: steps.collect::<Option<_>>()?,
        };
        let expanded = short.to_protocol().ok()?;
        // In the short form, an operation exists only as long as its step does.
        file.operations.iter_mut().for_each(|spec| spec.off_by_default = None);
        let ProtocolFile { title, version, auth, no_status_requests, .. } = expanded.clone();
        (expanded == ProtocolFile { title, version, auth, no_status_requests, ..file })
            .then_some(short)
    }
}

/// Gives the fields that `load` leaves out the values that they have for a URL. It has saved names.
pub(super) fn add_load_defaults(load: &mut Map<String, Value>) {
    let is_open = load.get("model").is_some_and(|model| model == "open");
    let (defaults, usual) = (json!(LoadSection::for_urls(is_open)), json!(LoadSection::default()));
    for (name, value) in
        defaults.as_object().into_iter().flatten().filter(|(name, value)| usual[name] != **value)
    {
        load.entry(name).or_insert_with(|| value.clone());
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use crate::plan::Plan;
    use crate::plan::serialization::{parse_plan, plan_to_json, to_plan_file};
    use crate::plan::written_yaml::plan_to_short_yaml;
    use crate::protocol::ProtocolResponse;

    fn read(steps: &str) -> Result<Plan, String> {
        let json =
            crate::yaml::to_json_text(&format!("url: http://a\nsteps:\n  - get: /\n{steps}"))?;
        parse_plan(&json).map_err(|problems| problems[0].to_string())
    }

    #[test]
    fn a_scalar_that_becomes_text_keeps_its_spelling() {
        for text in ["1.10", "89014103211118510720", "1234e56", "0x1F", "True", "+3", "007"] {
            let steps = format!(
                "  - {{post: /a, headers: {{V: {text}}}, set: {{v: {text}}}, form: {{{text}: {text}}}}}"
            );
            let plan = read(&steps).unwrap();
            let file = plan.cluster.protocol.source_file();
            let request = &file.operations[1].request;
            let form = request.body.as_ref().unwrap().as_str().unwrap().replace("%2B", "+");
            assert_eq!(form, format!("{text}={text}"));
            assert_eq!(
                [&request.headers["V"], &file.flows["main"][1].to_options().set["v"]],
                [text; 2]
            );
        }
        let plan = read("  - {post: /a, json: [.5, +3, 0x1F, 007, True]}").unwrap();
        let body = &plan.cluster.protocol.source_file().operations[1].request.body;
        assert_eq!(serde_json::json!(body), serde_json::json!([0.5, 3, 31, "007", true]));
    }

    #[test]
    fn numbers_are_expected_by_their_value() {
        for (expected, found, is_met) in [
            ("20", "20.0", true),
            ("19.90", "19.9", true),
            ("20", "21", false),
            ("20", r#""20""#, false),
            ("89014103211118510720", "89014103211118510720", true),
            ("89014103211118510720", "89014103211118510721", false),
        ] {
            let plan = read(&format!("  - {{get: /a, expect: {{pointer: /n, is: {expected}}}}}"));
            let expectation = plan.unwrap().cluster.protocol.operations()[1].expectation.clone();
            let text = format!(r#"{{"n": {found}}}"#);
            let response =
                ProtocolResponse { status: 200, bytes: 9, text: Some(&text), headers: &[] };
            assert_eq!(
                expectation.unwrap().check(200, &response).is_ok(),
                is_met,
                "{expected} {found}"
            );
        }
    }

    #[test]
    fn no_error_or_result_has_a_secret_of_a_step() {
        const SECRET: &str = "MADEUP7q2Zx9Lk4";
        for step in ["post: /a, form: 'password=SECRET'", "post: /a, form: {password: '${SECRET'}"]
        {
            let error = read(&format!("  - {{{}}}", step.replace("SECRET", SECRET))).unwrap_err();
            assert!(!error.contains(SECRET), "{error}");
        }
        let plan =
            read(&format!("  - get: /a?page=2&k={SECRET}\nauth: {{prefix: Bearer {SECRET}}}"));
        let masked = crate::secret::without_secrets(to_plan_file(&plan.unwrap()));
        let masked = crate::json::to_compact_string(&masked);
        assert!(masked.contains("page=2&k=left-out") && !masked.contains(SECRET), "{masked}");
    }

    #[test]
    fn errors_name_the_users_own_field_and_line() {
        for (steps, start) in [
            ("  - get: !ENV PATH", "line 4: the tag !ENV is not known"),
            ("  - {post: /, json: {qty:1}}", "line 4: “qty:1” has no value"),
            ("  - name: a\n    get: b", "steps.1.get (line 5): “b” does not begin with /"),
            ("  - post: /\n    json: {a: '${b}'}", "steps.1.json (line 5): “b” is not known"),
            ("  - get: /\n    think: 3s..1s", "steps.1.think (line 5)"),
            (
                "  - get: /\n    captur: {}",
                "steps.1.captur (line 5): is not a field: write “capture”",
            ),
            ("  - get: /\n    capture: {a: $.id}", "steps.1.capture.a (line 5)"),
            ("  - get: /\n    expect: {status: 20}", "steps.1.expect (line 5)"),
            ("  - get: /\n    expect: {code: 200}", "steps.1.expect"),
            ("    post: /", "steps.0 (line 3): needs exactly one method"),
            ("  - {post: /, json: [], form: {}}", "steps.1 (line 4): has “json” and “form”"),
            ("load: {clients: 0}", "load.clients (line 4)"),
            ("cookie: true", "cookie (line 4): is not a field: write “cookies”"),
            ("    expect: {contains: '${a}'}", "steps.0.expect (line 4): takes only fixed values"),
        ] {
            let error = read(steps).unwrap_err();
            assert!(error.starts_with(start), "{error}");
        }
    }

    #[test]
    fn it_has_the_load_of_a_url() {
        let load = |text| to_plan_file(&read(text).unwrap()).load;
        assert_eq!(
            (load("").duration_s, load("").warmup_s, load("").think_ms),
            (10.0, 0.0, Some(0.0))
        );
        assert_eq!(load("load: {rate: 5}").arrivals.unwrap(), "constant");
        assert!(load("load: {requests: 5}").duration_s > 10.0);
    }

    #[test]
    fn captures_from_html_are_decoded() {
        let plan = read("    capture: {a: {regex: 'v=(.*)'}}").unwrap();
        let capture = |body| {
            plan.cluster.protocol.operations()[0]
                .capture(Some(body), &[], || 0, |_| None)
                .unwrap()
                .values
                .remove(0)
                .1
                .text
        };
        assert_eq!([capture("<p>v=a&#43;&amp;"), capture("v=&amp;")], ["a+&", "&amp;"]);
    }

    const FIELDS: [&str; 8] = [
        "think: 1s..2s",
        "expect: {status: [200, 3xx]}",
        "capture: {a: /id, b: {header: X}}",
        "set: {c: '${unique(10)}'}",
        "headers: {X: 2}",
        "enabled: false",
        "always_creates: true",
        "changes_listed_records: true",
    ];
    const BODIES: [&str; 4] =
        ["json: {a: TEXT, b: 1.10}", "form: {a: TEXT}", "body: TEXT", "multipart: {a: TEXT}"];

    proptest! {
        #![proptest_config(ProptestConfig { cases: 24, rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]
        #[test]
        fn writing_and_saving_lose_nothing(fields in proptest::sample::subsequence(&FIELDS[..], 0..8), body in proptest::sample::select(&BODIES[..]), text in "[a-c &=+%:#ö\"\n]{0,8}") {
            let body = body.replace("TEXT", &crate::json::to_compact_string(&text));
            let plan = read(&format!("  - {{post: /a, {body}, {}}}", fields.join(", "))).unwrap();
            let rewritten = crate::yaml::to_json_text(&plan_to_short_yaml(&plan).unwrap()).unwrap();
            for json in [rewritten, plan_to_json(&plan)] {
                prop_assert_eq!(to_plan_file(&parse_plan(&json).unwrap()), to_plan_file(&plan));
            }
        }
    }
}
