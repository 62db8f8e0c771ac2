//! What the rows of the form's list show: one for each step, and for each request outside the flows.

use fwit_engine::diagnostics::trial::{TrialRequestResult, TrialRole};
use fwit_plan::plan::{BaseUrl, PlanDraft, ValidationProblem};
use fwit_plan::protocol::file::{
    CaptureSpec, ExpectationSpec, FailureAction, FlowStepOptions, FlowStepSpec, OperationSpec,
    ProtocolFile, RequestSpec, StepSpec,
};
use fwit_plan::protocol::{OperationKind, StepState};
use fwit_view_model::page::plan_form::describe_with_label;

use crate::request_list::RequestList;
use crate::request_text::{RequestField, expected_text, format_capture, text_of};
use crate::row_id::{RequestRole, RowId};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestRow {
    pub id: RowId,
    pub request: RequestSpec,
    /// The operation's name; empty for other roles.
    pub name: String,
    /// The name of the flow that it begins, if the load has more than that flow.
    pub heading: Option<String>,
    pub is_read: bool,
    pub is_on: bool,
    /// Whether it is off for a risk that the user can accept.
    pub needs_consent: bool,
    pub weight: String,
    pub pause: String,
    pub expected_status: String,
    /// `None` if it has a condition that only the YAML shows.
    pub expected_text: Option<String>,
    /// The pointer or the header with the ID or the token.
    pub key_place: String,
    pub captures: Vec<(String, CaptureSpec)>,
    /// When it is sent or why it is off, and what it provides.
    pub summary: String,
    /// Its paths in the plan, as validation problems name them.
    field_paths: Vec<String>,
    trial_role: Option<TrialRole>,
}

impl RequestRow {
    fn new(
        role: RequestRole,
        index: usize,
        request: &RequestSpec,
        expect: &[ExpectationSpec],
    ) -> RequestRow {
        let item = if role == RequestRole::Login { String::new() } else { format!(".{index}") };
        RequestRow {
            id: RowId::Request(role, index),
            request: request.clone(),
            name: String::new(),
            heading: None,
            is_read: false,
            is_on: true,
            needs_consent: false,
            weight: String::new(),
            pause: String::new(),
            expected_status: expect
                .iter()
                .find_map(ExpectationSpec::status_text)
                .unwrap_or_default(),
            expected_text: expected_text(expect),
            key_place: String::new(),
            captures: Vec::new(),
            summary: String::new(),
            field_paths: vec![format!("cluster.custom.{}{item}", role.field_name())],
            trial_role: match role {
                RequestRole::Login => Some(TrialRole::Login),
                RequestRole::Setup => Some(TrialRole::Setup(index)),
                RequestRole::ClientSetup => Some(TrialRole::ClientSetup(index)),
                RequestRole::Operation => Some(TrialRole::Operation(index)),
                RequestRole::ClientTeardown | RequestRole::Teardown => None,
            },
        }
    }

    fn from_operation(file: &ProtocolFile, index: usize, usage: String) -> RequestRow {
        let spec = &file.operations[index];
        let row = RequestRow {
            name: spec.name.clone(),
            is_read: spec.kind == OperationKind::Read,
            key_place: spec.key_from.as_ref().map(format_capture).unwrap_or_default(),
            captures: spec.capture.clone().into_iter().collect(),
            ..RequestRow::new(RequestRole::Operation, index, &spec.request, &spec.expect.0)
        };
        row.with_summary(vec![usage, describe_key(file, spec)])
    }

    fn with_summary(mut self, mut parts: Vec<String>) -> RequestRow {
        let names = self.captures.iter().map(|(name, _)| format!("${{{name}}}"));
        parts.extend(
            names.reduce(|all, name| all + ", " + &name).map(|names| format!("Captures {names}")),
        );
        parts.retain(|part| !part.is_empty());
        self.summary = parts.join(". ");
        self
    }

    /// `GET /items/{id}`
    pub fn title(&self) -> String {
        format!("{} {}", self.request.method.name(), RequestField::Path.read(&self.request))
    }

    /// `None` if the problem is not of this row. Otherwise it begins with the field that it is about.
    pub fn describe_problem(&self, problem: &ValidationProblem) -> Option<String> {
        let field = format!("{}.", problem.field);
        let rest =
            self.field_paths.iter().find_map(|path| field.strip_prefix(path)?.strip_prefix('.'))?;
        Some(match rest.trim_start_matches("request.").trim_end_matches('.') {
            "" => problem.message.clone(),
            "think" => format!("pause: {}", problem.message),
            place => format!("{place}: {}", problem.message),
        })
    }
}

/// The path that the nodes' addresses put before that of each request. Empty if they have none, and
/// `…` if they have different ones.
pub fn common_base_path(draft: &PlanDraft) -> String {
    let urls = draft.nodes().iter().filter_map(|node| BaseUrl::parse(&node.url).ok());
    let paths =
        urls.map(|url| url.to_string().strip_prefix(&url.origin()).unwrap_or_default().to_owned());
    paths
        .reduce(|common, path| if common == path { common } else { "…".into() })
        .unwrap_or_default()
}

/// A problem as a sentence that begins with its row, or with its field's label.
pub fn describe_form_problem(draft: &PlanDraft, problem: &ValidationProblem) -> String {
    let rows = list_rows(draft);
    let of_row = rows
        .iter()
        .find_map(|row| Some(format!("{}: {}", row.title(), row.describe_problem(problem)?)));
    let is_all_off = rows.iter().all(|row| !row.is_on || row.id.role() != RequestRole::Operation);
    if problem.field == "mix" && is_all_off && rows.iter().any(|row| row.needs_consent) {
        return "All requests are off. Read the reason in a row, and press Allow.".into();
    }
    let text = of_row.unwrap_or_else(|| describe_with_label(problem));
    format!("{}.", text.trim_end_matches('.'))
}

/// Names the plan's own headers, which no row shows. Their values may be secret.
pub fn describe_shared_headers(draft: &PlanDraft) -> Option<String> {
    let names = Vec::from_iter(draft.protocol_file()?.headers.keys().cloned()).join(", ");
    (!names.is_empty())
        .then(|| format!("Headers of all requests: {names}. Change them in the YAML."))
}

/// In the order in which a trial sends their requests.
pub fn list_rows(draft: &PlanDraft) -> Vec<RequestRow> {
    let Some(list) = RequestList::from_draft(draft) else { return Vec::new() };
    let file = &list.file;
    let login = file.login.iter().map(|login| RequestRow {
        key_place: login.token.as_ref().map(format_capture).unwrap_or_default(),
        summary: login
            .token
            .as_ref()
            .map_or("Login".into(), |place| format!("Login. Token from {place}")),
        ..RequestRow::new(RequestRole::Login, 0, &login.request, &[])
    });
    [
        login.collect(),
        rows_outside_load(RequestRole::Setup, &file.setup, "Before the load"),
        rows_outside_load(RequestRole::ClientSetup, &file.client_setup, "Once per client"),
        rows_of_mix(draft, &list),
        rows_of_flows(draft, &list),
        rows_outside_load(
            RequestRole::ClientTeardown,
            &file.client_teardown,
            "Each client, after the load",
        ),
        rows_outside_load(RequestRole::Teardown, &file.teardown, "After the load"),
    ]
    .concat()
}

fn rows_outside_load(role: RequestRole, steps: &[StepSpec], usage: &str) -> Vec<RequestRow> {
    let rows = steps.iter().enumerate().map(|(index, step)| {
        let captures = step.capture.clone().into_iter().collect();
        let usage = step.flow.as_ref().map_or(usage.into(), |flow| format!("{usage} of {flow}"));
        RequestRow { captures, ..RequestRow::new(role, index, &step.request, &step.expect.0) }
            .with_summary(vec![usage])
    });
    rows.collect()
}

fn rows_of_mix(draft: &PlanDraft, list: &RequestList) -> Vec<RequestRow> {
    let shared =
        list.weights.iter().filter(|(name, _)| !draft.file().load.flows.contains_key(*name));
    let total: f64 = shared.map(|(_, weight)| f64::from(*weight)).sum();
    let plan = std::cell::LazyCell::new(|| draft.to_plan().ok());
    let mut rows = Vec::new();
    for (index, spec) in list.file.operations.iter().enumerate() {
        let (weight, is_on) = (list.weight_of(&spec.name), list.has_weight(&spec.name));
        if !is_on && list.is_in_order() && list.file.is_in_flow(&spec.name) {
            continue;
        }
        let is_needed =
            || plan.iter().any(|plan| plan.operations_in_mix().any(|sent| sent.name == spec.name));
        // The short form has the reason only in the step.
        let steps = list.file.flows.values().flatten().filter(|it| it.operation() == spec.name);
        let mut reasons = steps.filter(|it| !it.is_enabled()).filter_map(FlowStepSpec::reason);
        let risk = spec.off_by_default.as_deref().or_else(|| reasons.next());
        let usage = match risk {
            _ if is_on => {
                format!("{:.0} % of the load", (100.0 * f64::from(weight) / total).max(1.0))
            }
            _ if is_needed() => "Still sent when another request needs an ID".into(),
            Some(risk) => format!("Off: it {risk}"),
            None => "Off".into(),
        };
        let mut row = RequestRow::from_operation(&list.file, index, usage);
        row.field_paths.push(format!("mix.{}", spec.name));
        rows.push(RequestRow {
            is_on,
            needs_consent: !is_on && risk.is_some(),
            weight: weight.to_string(),
            ..row
        });
    }
    rows
}

fn rows_of_flows(draft: &PlanDraft, list: &RequestList) -> Vec<RequestRow> {
    let file = &list.file;
    let is_only_flow = file.flows.len() == 1
        && draft.file().load.flows.is_empty()
        && file.operations.iter().all(|spec| !list.has_weight(&spec.name));
    let mut rows = Vec::new();
    for (flow, (name, steps)) in file.flows.iter().enumerate().filter(|_| list.is_in_order()) {
        for (index, (step, state)) in steps.iter().zip(StepState::list(file, steps)).enumerate() {
            let id = RowId::Step { flow, index };
            let Some((_, operation)) = id.locate(file) else { continue };
            let switch = if state.is_on() { "Allowed" } else { "Off" };
            let usage = state.reason().map(|reason| format!("{switch}: it {reason}"));
            let usage =
                Vec::from_iter(usage.into_iter().chain(describe_options(&step.to_options())));
            let mut row = RequestRow::from_operation(file, operation, usage.join(". "));
            row.field_paths.push(format!("cluster.custom.flows.{name}.{index}"));
            rows.push(RequestRow {
                id,
                heading: (index == 0 && !is_only_flow).then(|| name.clone()),
                is_on: state.is_on(),
                needs_consent: !step.is_enabled()
                    && step.reason().is_some()
                    && !state.is_off_as_dependent(),
                pause: step.to_options().think.as_ref().map(text_of).unwrap_or_default(),
                trial_role: row.trial_role.filter(|_| state.is_on() && list.has_weight(name)),
                ..row
            });
        }
    }
    rows
}

/// Those that only YAML can edit.
fn describe_options(options: &FlowStepOptions) -> impl Iterator<Item = String> {
    let retry =
        options.retry.as_ref().map(|it| format!("Repeated for up to {}", text_of(&it.deadline)));
    let continues = options.on_failure == Some(FailureAction::Continue);
    retry.into_iter().chain(continues.then(|| "The pass continues if it fails".into()))
}

fn describe_key(file: &ProtocolFile, spec: &OperationSpec) -> String {
    let provider =
        file.operations.iter().find(|other| other.fills_named_pool() && other.pool == spec.pool);
    match (&spec.key_from, provider) {
        (Some(place), _) => format!("Returns the ID at {place}"),
        (_, Some(provider)) if provider != spec => format!("ID from {}", provider.request.label()),
        _ if spec.request.path.contains("${key") => "fwit generates the ID".into(),
        _ => String::new(),
    }
}

/// For each of the `rows`, the index of its result in a trial of the rows `tried`. A row keeps its
/// response when it moves or gets a capture, but not when its request changes.
pub fn match_trial_results(
    rows: &[RequestRow],
    tried: &[RequestRow],
    results: &[TrialRequestResult],
) -> Vec<Option<usize>> {
    let mut sent: Vec<Option<&RequestRow>> = vec![None; results.len()];
    for row in tried {
        let own = sent
            .iter_mut()
            .zip(results)
            .find(|(sender, result)| sender.is_none() && Some(result.role) == row.trial_role);
        if let Some((sender, _)) = own {
            *sender = Some(row);
        }
    }
    let find = |row: &RequestRow| {
        let is_same =
            |sender: &mut &RequestRow| row.trial_role.is_some() && sender.request == row.request;
        sent.iter_mut().position(|sender| sender.take_if(is_same).is_some())
    };
    rows.iter().map(find).collect()
}
