//! The short form of a plan: a `url`, and its `steps`, `flows` or `protocol`. It is only a
//! spelling of the long one.

mod flow;
mod headers;
mod scalars;
mod step;

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use self::flow::ShortFlow;
use self::headers::{AUTHORIZATION, join_headers};
use self::step::{SetupStep, ShortStep};
use super::file::LoadSection;
use super::problem::ValidationProblem;
use crate::protocol::edit::{FLOW_NAME, unique_operation_name};
use crate::protocol::file::{AuthSpec, FlowStepSpec, LoginSpec, ProtocolFile};
use crate::protocol::{BUILT_IN_PROTOCOLS, CUSTOM_PROTOCOL, MAX_FLOW_STEPS, MAX_OPERATIONS};

const PROTOCOL_PATH: &str = "cluster.custom";

/// Paths in the expanded plan, and where the user has written those fields. Outer ones first.
type FieldSources = Vec<(String, String)>;

/// The fields that take the place of `cluster`.
#[derive(Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(super) struct ShortForm {
    /// The base URL of the server, or a list with one for each node.
    url: Value,
    /// A built-in protocol, such as `etcd`, in place of steps.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    protocol: Option<String>,
    /// Headers of every request to it.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    headers: BTreeMap<String, Value>,
    /// The user and the password of every request, for HTTP Basic.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(with = "Option<headers::BasicCredentials>"))]
    basic: Option<Value>,
    /// If true, each client keeps the cookies of its login or setup, which needs the native engine.
    /// If false, no cookies are kept. By default, each native pass keeps its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    cookies: Option<bool>,
    /// By default, the API key is a bearer token.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    auth: Option<AuthSpec>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    login: Option<LoginSpec>,
    /// Requests that are sent once before the load.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    setup: Vec<SetupStep>,
    /// Requests that each client sends once before the load.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    client_setup: Vec<SetupStep>,
    /// The requests of the only flow, `main`, in order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    steps: Option<Vec<ShortStep>>,
    /// Several flows, by their names.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    flows: BTreeMap<String, ShortFlow>,
    /// Requests that each client sends once after the load.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    client_teardown: Vec<SetupStep>,
    /// Requests that are sent once after the load.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    teardown: Vec<SetupStep>,
    /// The names of the flows as the text orders them. Generated names of steps follow that order.
    #[serde(skip)]
    flow_order: Vec<String>,
}

/// The steps of one flow.
struct WrittenSteps<'a> {
    flow: &'a str,
    /// Where the user has written them.
    path: String,
    steps: &'a [ShortStep],
}

impl ShortForm {
    pub const FIELDS: [&'static str; 13] = [
        "url",
        "protocol",
        "headers",
        "basic",
        "cookies",
        "auth",
        "login",
        "setup",
        "client_setup",
        "steps",
        "flows",
        "client_teardown",
        "teardown",
    ];

    /// The field that makes a plan one in the short form.
    pub fn main_field(plan: &Value) -> Option<&'static str> {
        let has = |name: &&str| plan.get(name).is_some();
        ["steps", "flows"]
            .into_iter()
            .find(has)
            .or(["url", "protocol"].iter().all(has).then_some("protocol"))
    }

    /// Returns the plan, unless it mixes the forms or lacks its server.
    pub fn check_layout(plan: &Value) -> Result<&Value, ValidationProblem> {
        let has = |name: &str| plan.get(name).is_some();
        let mut flows = plan["flows"].as_object().into_iter().flatten();
        if let Some((name, _)) = flows.find(|(_, flow)| flow.is_array()) {
            let problem = "is a list: put it below “steps”";
            return Err(ValidationProblem::new(format!("flows.{name}"), problem));
        }
        let of_own_requests =
            ShortForm::FIELDS.iter().find(|name| !["url", "protocol"].contains(name) && has(name));
        if let Some(name) = of_own_requests.filter(|_| has("protocol")) {
            let problem = "can't stand beside “protocol”, which has its own requests: remove one";
            return Err(ValidationProblem::new(*name, problem));
        }
        let problem = if has("cluster") {
            "can't stand beside “cluster”: write “url” instead of it, or a flow in its protocol"
        } else if !has("url") {
            "need a server: add a line such as “url: http://localhost:3000”"
        } else if has("steps") && has("flows") {
            "can't stand beside “flows”: move them into a flow"
        } else {
            return Ok(plan);
        };
        Err(ValidationProblem::new(ShortForm::main_field(plan).unwrap_or_default(), problem))
    }

    /// Replaces its fields in the `plan` that it was read from by those of the long form.
    pub fn expand(mut self, plan: &mut Value) -> Result<FieldSources, ValidationProblem> {
        self.flow_order =
            plan["flows"].as_object().into_iter().flat_map(Map::keys).cloned().collect();
        let urls = self.url.as_array().map_or(std::slice::from_ref(&self.url), Vec::as_slice);
        let mut sources = self.list_sources_of_nodes();
        let cluster = match &self.protocol {
            Some(name) if !BUILT_IN_PROTOCOLS.contains(&name.as_str()) => {
                let text =
                    format!("choose one of {}, or write “steps”", BUILT_IN_PROTOCOLS.join(", "));
                return Err(ValidationProblem::new("protocol", format!("is not built in: {text}")));
            }
            Some(name) => json!({ "protocol": name, "nodes": urls }),
            None => {
                let protocol = self.to_protocol()?;
                sources.extend(self.list_sources(&protocol));
                json!({ "protocol": CUSTOM_PROTOCOL, "nodes": urls, "custom": protocol })
            }
        };
        let Value::Object(fields) = plan else { return Ok(sources) };
        fields.retain(|name, _| !ShortForm::FIELDS.contains(&name.as_str()));
        fields.insert("cluster".into(), cluster);
        fields.entry("load").or_insert(json!({}));
        sources.extend(flow::expand_loads(&self.flows, fields)?);
        Ok(sources)
    }

    fn written_steps(&self) -> Vec<WrittenSteps<'_>> {
        if let Some(steps) = &self.steps {
            return vec![WrittenSteps { flow: FLOW_NAME, path: "steps".into(), steps }];
        }
        let mut flows = Vec::from_iter(&self.flows);
        flows.sort_by_cached_key(|(name, _)| self.flow_order.iter().position(|it| it == *name));
        let written = flows.into_iter().map(|(flow, ShortFlow { steps, .. })| WrittenSteps {
            flow,
            path: format!("flows.{flow}.steps"),
            steps,
        });
        written.collect()
    }

    fn steps_field(&self) -> &'static str {
        if self.steps.is_some() { "steps" } else { "flows" }
    }

    fn list_sources_of_nodes(&self) -> FieldSources {
        let mut sources =
            vec![("cluster".to_owned(), "url".to_owned()), ("cluster.nodes".into(), "url".into())];
        if !self.url.is_array() {
            sources.extend(
                ["cluster.nodes.0", "cluster.nodes.0.url"].map(|path| (path.into(), "url".into())),
            );
        }
        sources
    }

    fn list_sources(&self, protocol: &ProtocolFile) -> FieldSources {
        let mut sources = FieldSources::new();
        let mut add = |saved: &str, written: &str| {
            sources.push((format!("{PROTOCOL_PATH}.{saved}"), written.into()));
        };
        ShortForm::FIELDS.iter().for_each(|field| add(field, field));
        if self.basic.is_some() {
            add(&format!("headers.{AUTHORIZATION}"), "basic");
        }
        add("operations", self.steps_field());
        if self.steps.is_some() {
            add(&format!("flows.{FLOW_NAME}"), "steps");
        }
        for (index, step) in protocol.client_setup.iter().enumerate() {
            let Some(flow) = &step.flow else { continue };
            let own = index - protocol.client_setup_range(Some(flow)).start;
            add(&format!("client_setup.{index}"), &format!("flows.{flow}.client_setup.{own}"));
        }
        let mut located = BTreeSet::new();
        for WrittenSteps { flow, path, steps } in self.written_steps() {
            for (index, (step, spec)) in steps.iter().zip(&protocol.flows[flow]).enumerate() {
                add(&format!("flows.{flow}.{index}"), &format!("{path}.{index}"));
                let op = protocol.operations.iter().position(|it| it.name == spec.operation());
                let Some(op) = op.filter(|op| located.insert(*op)) else { continue };
                for (saved, written) in step.field_sources() {
                    add(&format!("operations.{op}{saved}"), &format!("{path}.{index}{written}"));
                }
                let of_flow = self.flows.get(flow).into_iter().flat_map(ShortFlow::header_sources);
                for (name, written) in of_flow.filter(|(name, _)| !step.has_header(name)) {
                    let saved = format!("operations.{op}.request.headers.{name}");
                    add(&saved, &format!("flows.{flow}.{written}"));
                }
            }
        }
        sources
    }

    fn check_step_counts(&self) -> Result<(), ValidationProblem> {
        let flows = self.written_steps();
        let steps = || flows.iter().flat_map(|flow| flow.steps);
        let names = BTreeSet::from_iter(steps().flat_map(|step| &step.name));
        let different = names.len() + steps().filter(|step| step.name.is_none()).count();
        let path = match flows.iter().find(|it| !(1..=MAX_FLOW_STEPS).contains(&it.steps.len())) {
            Some(flow) => &flow.path,
            None if !(1..=MAX_OPERATIONS).contains(&different) => self.steps_field(),
            None => return Ok(()),
        };
        let message = format!(
            "needs 1 to {MAX_OPERATIONS} steps, such as “- get: /”. Steps that repeat a name count \
             once, up to {MAX_FLOW_STEPS} in a flow"
        );
        Err(ValidationProblem::new(path, message))
    }

    fn to_protocol(&self) -> Result<ProtocolFile, ValidationProblem> {
        self.check_step_counts()?;
        let specs_of = |steps: &[SetupStep]| Vec::from_iter(steps.iter().map(|it| it.0.clone()));
        let mut file = ProtocolFile {
            headers: join_headers("", &self.headers, self.basic.as_ref())?,
            auth: Some(self.auth.clone().unwrap_or_else(AuthSpec::bearer)),
            login: self.login.clone(),
            cookies: self.cookies,
            setup: specs_of(&self.setup),
            client_setup: specs_of(&self.client_setup),
            client_teardown: specs_of(&self.client_teardown),
            teardown: specs_of(&self.teardown),
            no_status_requests: true,
            ..ProtocolFile::new("HTTP", Vec::new())
        };
        let mut headers_by_flow = BTreeMap::new();
        for (name, flow) in &self.flows {
            let (setup, headers) = flow.to_client_setup(name, &file)?;
            file.client_setup.extend(setup);
            headers_by_flow.insert(name.as_str(), headers);
        }
        let flows = self.written_steps();
        let flow_names = BTreeSet::from_iter(flows.iter().map(|it| it.flow.to_owned()));
        let mut taken = flow_names.clone();
        taken.extend(flows.iter().flat_map(|it| it.steps).filter_map(|step| step.name.clone()));
        for WrittenSteps { flow, path, steps } in flows {
            let mut specs = Vec::new();
            let mut headers = headers_by_flow.remove(flow).unwrap_or_default();
            for (index, step) in steps.iter().enumerate() {
                let problem = |message| ValidationProblem::new(format!("{path}.{index}"), message);
                let mut operation = step.to_operation(&mut headers).map_err(problem)?;
                let generate = || unique_operation_name("", &operation.request, &mut taken);
                let name = step.name.clone().unwrap_or_else(generate);
                operation.name.clone_from(&name);
                specs.push(FlowStepSpec::from(step.to_options(&name)));
                match file.find_operation(&name) {
                    _ if flow_names.contains(&name) => {
                        return Err(problem(format!(
                            "“{name}” is the name of a whole flow: choose another"
                        )));
                    }
                    None => file.operations.push(operation),
                    Some(earlier) if *earlier == operation => {}
                    Some(_) => {
                        return Err(problem(format!(
                            "a different step is called “{name}” too: rename one"
                        )));
                    }
                }
            }
            file.flows.insert(flow.into(), specs);
        }
        Ok(file)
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
                expectation.unwrap().check(200, &response, None).is_ok(),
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
        for basic in ["a:SECRET", "[a, SECRET]", "{user: a, pass: SECRET}"] {
            let error = read(&format!("basic: {}", basic.replace("SECRET", SECRET))).unwrap_err();
            assert!(error.contains("needs two texts") && !error.contains(SECRET), "{error}");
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
            ("    expect: {contains: '${a}'}", "steps.0.expect (line 4): “a” is not known"),
            (
                "    expect: [{status: 200}, {is: '${uuid}'}]",
                "steps.0.expect.1 (line 4): takes placeholders only for",
            ),
            (
                "    expect: {pointer: '/${run}', is: 1}",
                "steps.0.expect (line 4): takes placeholders only in",
            ),
            ("    retry: {for: 5s}", "steps.0.retry (line 4): needs an “expect”"),
            ("    retry: {every: 5s}", "steps.0.retry (line 4): missing field “for”"),
            (
                "    retry: {for: 5}\n    expect: {status: 200}",
                "steps.0.retry (line 4): “for” needs",
            ),
            ("  - {post: /, retry: {for: 5s}}", "steps.1.retry (line 4): is only for reads"),
            ("    on_failure: go", "steps.0.on_failure (line 4): unknown value"),
            ("  - get: ${file}", "steps.1.get (line 4): “file” is not known"),
            ("protocol: etcd", "steps (line 2): can't stand beside “protocol”"),
            ("basic: {user: a}", "basic (line 4): needs two texts"),
            ("basic: {user: 'a:b', password: c}", "basic (line 4): HTTP Basic allows no colon"),
            (
                "basic: {user: a, password: b}\nheaders: {authorization: c}",
                "basic (line 4): sets the header",
            ),
            ("teardown: [{delete: /a, think: 1s}]", "teardown (line 4): “think” has no effect"),
            (
                "  - {post: /, cleanup: {delete: /a}}",
                "steps.1.cleanup (line 4): must name a record",
            ),
            (
                "  - {get: /a, capture: {a: /0/id}, cleanup: {delete: '/a/${a}'}}",
                "steps.1.cleanup (line 4): must name a record",
            ),
            (
                "  - {post: /, cleanup: {delete: '/${a}'}}\n  - {get: /a, capture: {a: /id}}",
                "steps.1.cleanup (line 4): needs ${a}, which neither",
            ),
            (
                "  - {post: /, capture: {a: /id}, cleanup: {delete: 'a/${a}'}}",
                "steps.1.cleanup.delete (line 4): “a/${a}” does not begin with /",
            ),
            (
                "  - {post: /, capture: {a: /id}, cleanup: {delete: '/${a}', think: 1s}}",
                "steps.1 (line 4): “think” has no effect in “cleanup”",
            ),
            (
                "  - {post: /, capture: {a: /id}, cleanup: {get: '/${a}'}}",
                "steps.1.cleanup (line 4): only reads",
            ),
            ("flows: {}", "steps (line 2): can't stand beside “flows”"),
            ("load: {iterations: 5}", "load.iterations (line 4): is not a field: write “passes”"),
            ("load: {passes: 5, requests: 5}", "load.passes (line 4): can't be used with"),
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
    fn literal_credentials_are_encoded_however_they_are_written() {
        // From `printf 'a:b${€' | base64`.
        let expected = "Basic YTpiJHvigqw=";
        let shared = read("basic: {user: a, password: 'b${€'}").unwrap();
        assert_eq!(shared.cluster.protocol.source_file().headers["Authorization"], expected);
        let own = read("    headers: {authorization: 'Basic a:b${$}{€'}").unwrap();
        let request = &own.cluster.protocol.source_file().operations[0].request;
        assert_eq!(request.headers["authorization"], expected);
    }

    #[test]
    fn a_problem_of_a_flows_header_is_reported_once_at_that_header() {
        let yaml = "url: http://a\nflows:\n  a:\n    headers: {X: '${tokn}'}\n    steps: [{get: /a}, {get: /b}]";
        let problems = parse_plan(&crate::yaml::to_json_text(yaml).unwrap()).unwrap_err();
        let [problem] = &problems[..] else { panic!("{problems:?}") };
        assert_eq!((&*problem.field, problem.line), ("flows.a.headers.X", Some(4)));
    }

    #[test]
    fn a_protocol_takes_the_place_of_the_steps() {
        let parse = |yaml| parse_plan(&crate::yaml::to_json_text(yaml).unwrap());
        let short = parse("url: [http://a, http://b]\nprotocol: etcd\nread_from: followers");
        let long = parse(
            "cluster: {protocol: etcd, nodes: [http://a, http://b]}\nread_from: followers\n\
             load: {duration: 10s, warmup: 0s, think: 0ms, think_jitter: 0ms}",
        );
        assert_eq!(to_plan_file(&short.unwrap()), to_plan_file(&long.unwrap()));
        let error = parse("url: http://a\nprotocol: ectd").unwrap_err()[0].to_string();
        assert!(error.starts_with("protocol (line 2): is not built in: choose one of"), "{error}");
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
            let rewritten = crate::yaml::to_json_text(&plan.to_document().to_yaml()).unwrap();
            for json in [rewritten, plan_to_json(&plan)] {
                prop_assert_eq!(to_plan_file(&parse_plan(&json).unwrap()), to_plan_file(&plan));
            }
        }
    }
}
