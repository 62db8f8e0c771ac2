//! A flow of the short form: its steps and headers, and its weight or its own load.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::FieldSources;
use super::headers::{AUTHORIZATION, FlowHeaders, join_headers};
use super::step::{SetupStep, ShortStep};
use crate::plan::fields::OPEN_MODEL;
use crate::plan::problem::ValidationProblem;
use crate::protocol::file::{ProtocolFile, StepSpec};

#[derive(Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, expecting = "a flow with “steps”")]
pub(super) struct ShortFlow {
    /// Its share of the plan's load. By default 1, unless it has its own load.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    weight: Option<u32>,
    /// Its own clients, in addition to those of the plan's load.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    clients: Option<u32>,
    /// Its own passes per second, in addition to the plan's rate, such as `5` or `30/min`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    rate: Option<Value>,
    /// Headers of its steps, their cleanup and its own `client_setup`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    headers: BTreeMap<String, Value>,
    /// Its own credentials, instead of the plan's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(with = "Option<super::headers::BasicCredentials>"))]
    basic: Option<Value>,
    /// What its own clients send before the load, instead of the plan's `client_setup`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    client_setup: Option<Vec<SetupStep>>,
    pub steps: Vec<ShortStep>,
}

impl ShortFlow {
    /// The name of each of its headers, and the path of its field.
    pub fn header_sources(&self) -> impl Iterator<Item = (&str, String)> {
        let headers = self.headers.keys().map(|name| (name.as_str(), format!("headers.{name}")));
        headers.chain(self.basic.iter().map(|_| (AUTHORIZATION, "basic".into())))
    }

    fn has_own_load(&self) -> bool {
        self.clients.is_some() || self.rate.is_some()
    }

    /// Its own setup, and the headers of the steps after it. `file` has the plan's setups.
    pub fn to_client_setup(
        &self,
        name: &str,
        file: &ProtocolFile,
    ) -> Result<(Vec<StepSpec>, FlowHeaders), ValidationProblem> {
        if self.client_setup.as_ref().is_some_and(Vec::is_empty) {
            let text = "is empty. For clients without a setup, move the plan's “client_setup” into \
                        the flows that need it";
            return Err(ValidationProblem::new(format!("flows.{name}.client_setup"), text));
        }
        let mut steps = Vec::from_iter(self.client_setup.iter().flatten().map(|it| it.0.clone()));
        let of_setup = steps.iter().flat_map(|step| step.capture.keys());
        let supplied = of_setup.chain(self.steps.iter().flat_map(ShortStep::supplied_names));
        let mut headers = FlowHeaders::new(
            join_headers(&format!("flows.{name}."), &self.headers, self.basic.as_ref())?,
            supplied.cloned().collect(),
        );
        let of_plan = file.client_setup_of(None).iter().filter(|_| steps.is_empty());
        headers.supply(file.setup.iter().chain(of_plan).flat_map(|step| step.capture.keys()));
        for step in &mut steps {
            step.flow = Some(name.into());
            headers.add_to(&mut step.request);
            headers.supply(step.capture.keys());
        }
        Ok((steps, headers))
    }
}

/// Writes the weights of the flows into `mix` of a plan, and their own loads into `load.flows`.
pub(super) fn expand_loads(
    flows: &BTreeMap<String, ShortFlow>,
    plan: &mut Map<String, Value>,
) -> Result<FieldSources, ValidationProblem> {
    let has_mix = plan.get("mix").is_some_and(|mix| *mix != json!({}));
    let mut sources = FieldSources::new();
    for (name, flow) in flows {
        let weight = format!("flows.{name}.weight");
        if flow.weight.is_some_and(|weight| weight > 0) && flow.has_own_load() {
            let text = "has no effect beside “clients” or “rate”: choose one";
            return Err(ValidationProblem::new(weight, text));
        }
        if flow.weight.is_some() && has_mix {
            return Err(ValidationProblem::new(weight, "is also set by “mix”: remove one of them"));
        }
        sources.extend((!has_mix).then(|| (format!("mix.{name}"), weight)));
    }
    let weight_of = |flow: &ShortFlow| flow.weight.unwrap_or(1);
    if !has_mix && !flows.is_empty() {
        let weights = flows.iter().map(|(name, flow)| (name.clone(), json!(weight_of(flow))));
        plan.insert("mix".into(), weights.collect());
        sources.insert(0, ("mix".into(), "flows".into()));
    }

    let own = Vec::from_iter(flows.iter().filter(|(_, flow)| flow.has_own_load()));
    let (Some(Value::Object(load)), false) = (plan.get_mut("load"), own.is_empty()) else {
        return Ok(sources);
    };
    let entries = own.iter().map(|(name, ShortFlow { clients, rate, .. })| {
        let clients = clients.map(|count| ("clients", json!(count)));
        (
            (*name).clone(),
            Value::from_iter(clients.into_iter().chain(rate.clone().map(|it| ("rate", it)))),
        )
    });
    if load.insert("flows".into(), entries.collect()).is_some() {
        let text = "belongs to the long form: write “clients” or “rate” into each flow";
        return Err(ValidationProblem::new("load.flows", text));
    }
    sources.push(("load.flows".into(), "flows".into()));
    if !has_mix && flows.values().all(|flow| flow.has_own_load() || weight_of(flow) == 0) {
        if !load.contains_key("clients") {
            load.entry("entities").or_insert(0.into());
        }
        if own.iter().any(|(_, flow)| flow.rate.is_some() && weight_of(flow) > 0) {
            load.entry("model").or_insert(OPEN_MODEL.into());
        }
    }
    Ok(sources)
}

#[cfg(test)]
mod tests {
    use crate::plan::serialization::{parse_plan, plan_to_json, to_plan_file};
    use crate::plan::settings::{Setting, change_plan};
    use crate::plan::split::{PartIndex, PartKind, plan_for_part};
    use crate::plan::{Plan, PlanDocument, PlanDraft};

    const PLAN: &str = "url: http://a
headers: {Api-Version: 1.10}
load: {clients: 20}
flows:
  browse:
    weight: 9
    steps: [{get: /products, think: 1s..3s}]
  export:
    clients: 2
    client_setup: [{post: /admin, capture: {tenant: /tenant}}]
    steps:
      - {post: '/${tenant}/exports', capture: {job: /id}}
      - get: /exports/${job}
        expect: {pointer: /state, is: done}
        retry: {every: 500ms, for: 30s}
        capture: {file: /url}
      - get: ${file}
        expect: [{header: Content-Type, contains: csv}, {contains: '${job}'}]
        on_failure: continue
  search:
    steps: [{get: /search}]
";

    fn read(text: &str) -> Result<Plan, String> {
        parse_plan(&crate::yaml::to_json_text(text)?).map_err(|problems| problems[0].to_string())
    }

    #[test]
    fn saving_writing_and_the_form_lose_nothing() {
        let open = PLAN.replace("clients: 20", "rate: 20").replace("clients: 2\n", "rate: 6/min\n");
        let only_own = |text: &str, level: &str| {
            let own = format!("{level}: 3\n    steps: [{{get: /search");
            let text = text.replace(&format!("load: {{{level}: 20}}"), "");
            text.replace("weight: 9", "weight: 0").replace("steps: [{get: /search", &own)
        };
        for text in [PLAN.into(), open.clone(), only_own(PLAN, "clients"), only_own(&open, "rate")]
        {
            let plan = read(&text).unwrap();
            assert_eq!(plan.cluster.protocol.source_file().headers["Api-Version"], "1.10");
            assert!(plan.load.flows.contains_key("export"));
            let short = plan.to_document().to_yaml();
            assert!(short.contains("\n      - get: ") && !short.contains("mix"), "{short}");
            for again in [
                read(&short).unwrap(),
                read(&PlanDocument::from_file(&to_plan_file(&plan)).to_yaml()).unwrap(),
                parse_plan(&plan_to_json(&plan)).unwrap(),
                Plan { name: String::new(), ..PlanDraft::from_plan(&plan).to_plan().unwrap() },
            ] {
                assert_eq!(to_plan_file(&again), to_plan_file(&plan), "{text}");
            }
        }
    }

    #[test]
    fn errors_name_the_flow_and_what_to_write() {
        for (from, to, start) in [
            ("clients: 2\n", "rate: 2\n", "flows.export (line 8): has a rate, but the rest"),
            ("clients: 20", "rate: 20", "flows.export (line 8): has a number of clients, but"),
            ("clients: 2\n", "clients: 0\n", "flows.export.clients (line 9): 0 is out of range"),
            ("clients: 2\n", "rate: x\n", "flows.export.rate (line 9): expected"),
            ("clients: 2\n", "weight: 2\n", "flows.export (line 8): has its own “client_setup”"),
            (
                "weight: 9",
                "weight: 9\n    clients: 1",
                "flows.browse.weight (line 6): has no effect",
            ),
            (
                "weight: 9",
                "wieght: 9",
                "flows.browse.wieght (line 6): is not a field: write “weight”",
            ),
            (
                "get: /search",
                "get: '/${tenant}'",
                "flows.search.steps.0 (line 21): “get_root” needs ${tenant}",
            ),
            ("steps: [{get: /search}]", "- get: /search", "flows.search (line 20): is a list"),
            ("post: /admin", "post: admin", "flows.export.client_setup.0"),
            ("for: 30s", "for: 0s", "flows.export.steps.1.retry (line 15)"),
            ("[{get: /search}]", "[]", "flows.search.steps (line 21): needs 1 to"),
            (
                "{get: /search}",
                "{get: /, name: export}",
                "flows.search.steps.0 (line 21): “export” is the name",
            ),
        ] {
            let error = read(&PLAN.replacen(from, to, 1)).unwrap_err();
            assert!(error.starts_with(start), "{to}: {error}");
        }
        let unused = "url: http://a\nload: {clients: 5}\nflows: {a: {clients: 1, steps: [get: /]}}";
        assert!(read(unused).unwrap_err().starts_with("load.clients (line 2): has no effect"));
    }

    #[test]
    fn settings_reach_the_load_of_a_flow() {
        let settings = [
            ("flows.export.clients", "5"),
            ("flows.search.clients", "1"),
            ("flows.browse.weight", "2"),
            ("passes", "7"),
        ];
        let settings = settings.map(|(name, value)| Setting::new(name, value));
        let file = to_plan_file(&change_plan(&read(PLAN).unwrap(), &settings).unwrap());
        assert_eq!((file.load.total_clients(), file.mix["browse"], file.load.passes), (26, 2, 7));
    }

    #[test]
    fn the_parts_of_a_plan_are_valid_and_have_all_its_clients() {
        let plan = read(PLAN).unwrap();
        let mut next = 0;
        for share in (0..3).map(|index| PartIndex { index, count: 3 }) {
            let part =
                parse_plan(&plan_to_json(&plan_for_part(&plan, PartKind::Native, share))).unwrap();
            assert_eq!(part.flows_in_mix().count(), if share.index < 2 { 3 } else { 2 });
            assert_eq!(share.clients_of(&plan), next..next + part.load.total_clients());
            next += part.load.total_clients();
        }
        assert_eq!(next, 22);
    }
}
