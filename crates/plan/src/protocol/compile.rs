//! Compiles a protocol from its file, or lists all problems of the file.

pub(super) mod cleanup;
mod cluster;
mod flow;
mod login;
pub(super) mod request;

use std::collections::{BTreeMap, BTreeSet};

use self::cleanup::{NamedPools, assign_create_traits, mark_generated_keys};
use self::flow::assign_login_stages;
use super::Protocol;
use super::capture::ValueExtractor;
use super::client_steps::ClientSteps;
use super::expectation::{Expectation, ExpectationItem};
use super::features::uses_node_placeholder;
use super::file::{
    BLOBS_POOL, BodyConditionSpec, CaptureSpec, ExpectationList, FlowStepSpec, KeySelectionSpec,
    MAX_TITLE_CHARS, NO_POOL, OperationSpec, PROTOCOL_FORMAT_VERSION, ProtocolFile,
    ResponseRuleSpec, StepAddress, StepSpec, protocol_format_name,
};
use super::headers::header_problems;
use super::json_lookup::JsonPointer;
use super::login_requests::{list_passwords, only_logs_in};
use super::login_stage::{LoginStage, SessionTracker};
use super::operation::{CleanupRule, CreateTraits, KeyPool, KeySelection, Operation};
use super::operation_kind::OperationKind;
use super::placeholder::{
    CLIENT_KEY_NAME, CLIENT_PLACEHOLDER, MAX_IDENTIFIER_CHARS, PlaceholderScope, RUN_PLACEHOLDER,
    TemplateVariable, is_identifier, is_reserved_name,
};
use super::provenance::FlowRecords;
use super::record_access::RecordAccess;
use super::record_target::list_id_names;
use super::request::HeaderSets;
use super::request_effect::RequestEffect;
use super::response_rules::{BodyCondition, ResponseRule};
use super::setup_values::SetupValues;
use super::status_set::HttpStatusSet;
use super::step_state::list_unneeded_values;
use super::teardown::{TeardownOwner, TeardownStep};
use super::template_text::mentions_exactly;

/// An operation's index must fit into a byte.
pub const MAX_OPERATIONS: usize = 255;

const MAX_STEPS: usize = 255;

/// Maximum number of rules in one list.
const MAX_RULES: usize = 64;
/// Maximum number of captures and values of `set` in a protocol.
const MAX_NAMED_VALUES: usize = 5_000;

/// Compiles a protocol from its JSON text.
///
/// # Errors
/// All problems, each as a field path and a message.
pub fn parse_protocol(name: &str, json: &str) -> Result<Protocol, Vec<(String, String)>> {
    let json = crate::json::keep_digits_in_bodies(json);
    let file = crate::json::parse_object::<ProtocolFile>(json.as_bytes())
        .map_err(|error| vec![(String::new(), format!("The protocol is invalid: {error}."))])?;
    compile_protocol(name, file)
}

/// Compiles a protocol that plans refer to as `name`.
///
/// # Errors
/// All problems, each as a field path and a message.
pub fn compile_protocol(name: &str, file: ProtocolFile) -> Result<Protocol, Vec<(String, String)>> {
    let captures: usize = file.all_as_operations().map(|spec| spec.capture.len()).sum();
    let count =
        captures + file.flows.values().flatten().flat_map(FlowStepSpec::fixed_values).count();
    if count > MAX_NAMED_VALUES {
        let message =
            format!("{count} values in “capture” and “set” are too many: up to {MAX_NAMED_VALUES}");
        return Err(vec![("operations".into(), message)]);
    }
    let mut compiler = ProtocolCompiler::new(&file);
    compiler.check_format_and_title(&file);
    let protocol = compiler.compile_protocol_file(name, file);
    compiler.finish(protocol)
}

/// What the section of a file that a request is in allows it.
#[derive(Clone, Default)]
struct RequestContext {
    placeholders: PlaceholderScope,
    /// Of the API key, a fault's target and a stream's position, the one that exists here.
    special_variable: Option<TemplateVariable>,
    /// The names that the steps of flows supply.
    pass_names: Vec<String>,
    /// Whether a text body is escaped according to its content type.
    escapes_text_bodies: bool,
    /// Those of the protocol's headers that the request gets.
    shared_headers: BTreeMap<String, String>,
    /// Whether it may be sent with a cookie jar.
    keeps_cookies: bool,
    /// Whether its path may begin with a captured URL.
    allows_captured_urls: bool,
}

/// The state of compiling one protocol. The child modules add the methods for its parts.
pub(super) struct ProtocolCompiler {
    /// Field paths and messages, in the order in which they are reported.
    problems: Vec<(String, String)>,
    browser_problems: Vec<(String, String)>,
    id_names: BTreeSet<String>,
    has_node_placeholder: bool,
    keeps_cookies_in_passes: bool,
    /// It differs from that of a status request only during [`ProtocolCompiler::with_context`].
    context: RequestContext,
    header_sets: HeaderSets,
    setup_values: SetupValues,
    /// Only steps that are off use them, so they are not captured.
    unneeded_values: BTreeSet<String>,
    /// Empty until the operations are compiled.
    named_pools: NamedPools,
}

impl ProtocolCompiler {
    fn new(file: &ProtocolFile) -> ProtocolCompiler {
        ProtocolCompiler {
            problems: Vec::new(),
            browser_problems: Vec::new(),
            id_names: list_id_names(file),
            has_node_placeholder: uses_node_placeholder(file),
            keeps_cookies_in_passes: file.keeps_cookies_in_passes(),
            context: RequestContext {
                shared_headers: file.headers.clone(),
                keeps_cookies: file.keeps_cookies(),
                ..RequestContext::default()
            },
            header_sets: HeaderSets::default(),
            setup_values: SetupValues::new(file),
            unneeded_values: list_unneeded_values(file),
            named_pools: NamedPools::default(),
        }
    }

    fn context(&self) -> &RequestContext {
        &self.context
    }

    /// Compiles something in another context, and then returns to the current one.
    fn with_context<T>(
        &mut self,
        context: RequestContext,
        compile: impl FnOnce(&mut Self) -> T,
    ) -> T {
        let outer = std::mem::replace(&mut self.context, context);
        let compiled = compile(self);
        self.context = outer;
        compiled
    }

    /// Compiles something that may use this [special variable](RequestContext::special_variable).
    fn with_variable<T>(
        &mut self,
        variable: TemplateVariable,
        compile: impl FnOnce(&mut Self) -> T,
    ) -> T {
        let context = RequestContext { special_variable: Some(variable), ..self.context.clone() };
        self.with_context(context, compile)
    }

    pub fn add_problem(&mut self, field: &str, message: impl Into<String>) {
        self.problems.push((field.to_string(), message.into()));
    }

    /// Records something that only a native run can send.
    fn add_browser_problem(&mut self, field: &str, message: &str) {
        self.browser_problems
            .push((field.into(), format!("{message}. The CLI sends it with --native")));
    }

    fn add_cookie_problem(&mut self, field: &str) {
        let message = "a page can't read cookies, or keep them apart for its clients. Send the load with the native engine: `fwit serve --native`, or `fwit run --native`";
        self.browser_problems.push((field.into(), message.into()));
    }

    /// Returns the value, or adds the error to the problems.
    fn ok_or_report<T>(&mut self, field: &str, result: Result<T, String>) -> Option<T> {
        result.map_err(|message| self.add_problem(field, message)).ok()
    }

    fn take_browser_problems(&mut self) -> Vec<(String, String)> {
        std::mem::take(&mut self.browser_problems)
    }

    /// Returns what was compiled, unless there was a problem.
    fn finish<T>(self, compiled: Option<T>) -> Result<T, Vec<(String, String)>> {
        match compiled {
            Some(compiled) if self.problems.is_empty() => Ok(compiled),
            _ => Err(self.problems),
        }
    }

    /// The order of the steps is that of the problems, and decides which captured values each
    /// request may use.
    fn compile_protocol_file(&mut self, name: &str, file: ProtocolFile) -> Option<Protocol> {
        self.check_shared_settings(&file);

        let mut shared = self.compile_response_rules("answers", &file.response_rules);
        if file.operations.is_empty() || file.operations.len() > MAX_OPERATIONS {
            self.add_problem("operations", format!("needs 1 to {MAX_OPERATIONS} operations"));
        }
        let login = file.login.as_ref().and_then(|login| self.compile_login(login, &file));
        shared.extend(login.iter().flat_map(|login| login.token_rejections.clone()));

        let mut setup = self.compile_steps("setup", &file.setup, &shared);
        let mut run_session = SessionTracker::new(&file);
        for (step, stage) in setup.iter_mut().zip(run_session.follow_setup(&file.setup)) {
            step.login_stage = stage;
        }
        let values_of_run = self.setup_values.clone();
        let client_setup = self.compile_client_setup(&file, &shared);

        let flow_records = FlowRecords::new(&file);
        let specs = &flow_records.specs;
        let mut operations = self.compile_operations(&file, specs, &shared);
        self.assign_cleanup_rules(specs, &mut operations);
        let cleanup_requests =
            self.compile_cleanup_requests(&file, &flow_records, &mut operations, &shared);
        assign_create_traits(specs, &mut operations);
        let mut flows = self.compile_flows(&file, &flow_records, &mut operations);
        mark_generated_keys(&mut operations);

        let client_teardown =
            self.compile_client_steps("client_teardown", &file.client_teardown, &shared);
        let client_steps = ClientSteps::new(client_setup, client_teardown, &file, login.as_ref());
        assign_login_stages(&file, &client_steps, &mut operations, &mut flows);
        // The run's teardown has no client's values.
        self.setup_values = values_of_run;
        let teardown = self.compile_steps("teardown", &file.teardown, &shared);
        let teardown = TeardownStep::list(TeardownOwner::Run, &setup, teardown, run_session, &file);

        let leader_hint = file.hint.as_ref().and_then(|hint| self.compile_leader_hint(hint));
        if let Some(header) = &file.request_id {
            self.check_header("request_id", header, "");
        }
        let leader = self.compile_status_requests(&file)?;
        let events = file.events.as_ref().and_then(|events| self.compile_event_stream(events));
        self.require_publisher(&file, &operations);
        let faults = self.compile_faults(&file.faults, leader.reports_node_ids());
        let metrics_request =
            file.vitals.as_ref().and_then(|vitals| self.compile_metrics_request(vitals));

        Some(Protocol {
            name: name.to_string(),
            file,
            is_dynamic: !flows.is_empty() || operations.iter().any(Operation::is_dynamic),
            flows,
            operations,
            login,
            setup,
            teardown,
            client_steps,
            cleanup_requests,
            named_pools: std::mem::take(&mut self.named_pools),
            leader_hint,
            leader,
            events,
            faults,
            metrics_request,
            browser_problems: self.take_browser_problems(),
        })
    }

    fn check_format_and_title(&mut self, file: &ProtocolFile) {
        if file.format != protocol_format_name() {
            let text = format!("“{}” is not the protocol format: write fwit-dialect", file.format);
            self.add_problem("format", text);
        }
        if file.version != PROTOCOL_FORMAT_VERSION {
            let text = format!(
                "{} is not known: this fwit reads up to {PROTOCOL_FORMAT_VERSION}",
                file.version
            );
            self.add_problem("version", text);
        }
        if file.title.trim().is_empty() || file.title.chars().count() > MAX_TITLE_CHARS {
            self.add_problem("title", format!("needs 1 to {MAX_TITLE_CHARS} characters"));
        }
    }

    /// Checks what applies to all requests.
    fn check_shared_settings(&mut self, file: &ProtocolFile) {
        if file.keeps_cookies() {
            self.add_cookie_problem("cookies");
        }

        self.check_headers("headers", &file.headers);

        if let Some(auth) = &file.auth {
            self.check_header("auth.header", &auth.header, &auth.prefix);
            if auth.basic && !auth.prefix.is_empty() {
                self.add_problem(
                    "auth.prefix",
                    "has no effect together with “basic”: leave it out",
                );
            }
        }
    }

    fn require_publisher(&mut self, file: &ProtocolFile, operations: &[Operation]) {
        let publishes = operations.iter().any(|operation| operation.kind == OperationKind::Publish);
        if file.events.is_some() && !publishes {
            self.add_problem(
                "events",
                "nothing publishes: leave them out, or add a publish operation",
            );
        }
    }

    /// Compiles the requests of a setup or a teardown. Later requests may use what they capture.
    fn compile_steps(
        &mut self,
        section: &str,
        steps: &[StepSpec],
        shared_rules: &[ResponseRule],
    ) -> Vec<Operation> {
        if steps.len() > MAX_STEPS {
            self.add_problem(section, format!("has more than {MAX_STEPS} requests"));
        }
        let values_before = self.setup_values.clone();
        let mut compiled = Vec::new();
        for (i, step) in steps.iter().enumerate().take(MAX_STEPS) {
            let field_path = format!("{section}.{i}");
            if step.flow.is_some() && section != "client_setup" {
                let text = "only a request of “client_setup” can belong to a flow: leave it out";
                self.add_problem(&format!("{field_path}.flow"), text);
            }
            // Other clients send it than the request before it.
            if i > 0 && step.flow != steps[i - 1].flow {
                self.setup_values = values_before.clone();
            }
            let spec = OperationSpec { kind: OperationKind::Write, ..step.to_operation() };
            if step.changes_listed_records && !section.ends_with("teardown") {
                self.add_problem(
                    &format!("{field_path}.changes_listed_records"),
                    "has no effect in a setup: move it to the request that changes the record",
                );
            }
            self.check_captures(&field_path, &step.capture);
            let key = KeySelection::Any(KeyPool::None);
            let operation = self.with_context(self.step_context(), |compiler| {
                compiler.compile_request_and_rules(&field_path, &spec, key, shared_rules)
            });
            let Some(mut operation) = operation else { continue };
            operation.access.effect = RequestEffect::of(&step.to_operation());
            operation.create.always_creates = step.always_creates;
            operation.is_sent_to_admin = step.at == Some(StepAddress::Admin);
            self.reject_key_placeholders(&field_path, &operation.request);
            self.setup_values.make_available(step.capture.keys().cloned());
            compiled.push(operation);
        }
        compiled
    }

    /// Afterwards, requests may use what it captures.
    fn compile_client_setup(
        &mut self,
        file: &ProtocolFile,
        shared_rules: &[ResponseRule],
    ) -> Vec<Operation> {
        self.setup_values
            .make_available(file.has_client_state().then(|| CLIENT_PLACEHOLDER.to_owned()));
        let captures_key =
            file.client_setup.iter().any(|step| step.capture.contains_key(CLIENT_KEY_NAME));
        if captures_key && file.auth.is_none() {
            self.add_problem("auth", r#"a client's key needs its header: write {"header": "Authorization", "prefix": "Bearer "}"#);
        }
        self.check_setups_of_flows(file);
        let mut values = self.setup_values.clone();
        let steps = self.compile_client_steps("client_setup", &file.client_setup, shared_rules);
        values.make_available(file.client_setup.iter().flat_map(|it| it.capture.keys().cloned()));
        self.setup_values = values;
        steps
    }

    fn check_setups_of_flows(&mut self, file: &ProtocolFile) {
        for (index, step) in file.client_setup.iter().enumerate() {
            let problem = match &step.flow {
                flow if !file.client_setup_range(flow.as_deref()).contains(&index) => {
                    "must follow the other requests of the same clients: move it there".into()
                }
                Some(flow) if !file.flows.contains_key(flow) => {
                    format!("belongs to “{flow}”, which is not a flow")
                }
                Some(_) if !file.client_teardown.is_empty() => {
                    "“client_teardown” could not undo it: give all clients the same setup".into()
                }
                _ => continue,
            };
            self.add_problem(&format!("client_setup.{index}"), problem);
        }
    }

    /// Like [`ProtocolCompiler::compile_steps`], for those of a client, which may send the API key.
    fn compile_client_steps(
        &mut self,
        section: &str,
        steps: &[StepSpec],
        shared_rules: &[ResponseRule],
    ) -> Vec<Operation> {
        let context = RequestContext {
            special_variable: Some(TemplateVariable::ApiKey),
            keeps_cookies: self.keeps_cookies_in_passes,
            ..self.context().clone()
        };
        self.with_context(context, |compiler| compiler.compile_steps(section, steps, shared_rules))
    }

    /// A shared header may have a client's value, which earlier steps and the run's own lack.
    fn step_context(&self) -> RequestContext {
        let mut context = self.context().clone();
        for name in self.setup_values.unavailable_of_clients() {
            context.shared_headers.retain(|_, value| !mentions_exactly(value, name));
        }
        context
    }

    /// `specs` are the file's operations, with the pools that its flows imply. One whose request is
    /// invalid is left out.
    fn compile_operations(
        &mut self,
        file: &ProtocolFile,
        specs: &[OperationSpec],
        shared_rules: &[ResponseRule],
    ) -> Vec<Operation> {
        let specs = specs.get(..MAX_OPERATIONS).unwrap_or(specs);
        self.named_pools = NamedPools::of_operations(specs);
        self.reject_unfilled_pools();

        let context = self.context_of_load(file);
        self.with_context(context, |compiler| compiler.compile_each_operation(specs, shared_rules))
    }

    /// For the requests that may have the values and the cookies of a pass.
    fn context_of_load(&self, file: &ProtocolFile) -> RequestContext {
        RequestContext {
            pass_names: pass_value_names(file),
            keeps_cookies: file.keeps_cookies()
                || !file.flows.is_empty() && file.keeps_cookies_in_passes(),
            ..self.context().clone()
        }
    }

    fn reject_unfilled_pools(&mut self) {
        for pool in Vec::from_iter(self.named_pools.unfilled().cloned()) {
            let text = format!(
                "nothing fills the pool “{}”: write values, blobs or none, or add an operation \
                 with this pool and “key_from”",
                pool.name
            );
            self.add_problem(&format!("operations.{}.pool", pool.first_user), text);
        }
    }

    fn compile_each_operation(
        &mut self,
        specs: &[OperationSpec],
        shared_rules: &[ResponseRule],
    ) -> Vec<Operation> {
        let mut names = BTreeSet::new();
        let mut operations = Vec::new();
        for (i, spec) in specs.iter().enumerate() {
            let field_path = format!("operations.{i}");
            if !names.insert(&spec.name) {
                let text = format!("“{}” appears twice", spec.name);
                self.add_problem(&format!("{field_path}.name"), text);
            }
            operations.extend(self.compile_operation(&field_path, spec, shared_rules));
        }

        operations
    }

    fn compile_operation(
        &mut self,
        field_path: &str,
        spec: &OperationSpec,
        shared_rules: &[ResponseRule],
    ) -> Option<Operation> {
        if !is_identifier(&spec.name) {
            let text = format!(
                "“{}” is not a valid name: up to {MAX_IDENTIFIER_CHARS} of a-z, 0-9 and _, a \
                 letter first",
                spec.name
            );
            self.add_problem(&format!("{field_path}.name"), text);
        }
        if spec.local && spec.confirmed {
            let text = "a “local” read does not ask the leader: remove one of the two";
            self.add_problem(&format!("{field_path}.confirmed"), text);
        }
        self.check_operation_captures(field_path, spec);
        let key = self.compile_key_selection(field_path, spec);
        self.compile_request_and_rules(field_path, spec, key, shared_rules)
    }

    fn compile_key_selection(&mut self, field_path: &str, spec: &OperationSpec) -> KeySelection {
        let pool = match self.named_pools.key_pool_named(&spec.pool) {
            Some(named) => named,
            None if spec.pool == BLOBS_POOL => KeyPool::Blobs,
            None if spec.pool == NO_POOL => KeyPool::None,
            None => KeyPool::Values,
        };
        let key = match spec.key {
            KeySelectionSpec::Any => KeySelection::Any(pool),
            KeySelectionSpec::Known => KeySelection::Known(pool),
            KeySelectionSpec::Forget => KeySelection::Forget(pool),
            KeySelectionSpec::Fresh => KeySelection::Fresh(pool),
            KeySelectionSpec::Counter => KeySelection::Counter,
            KeySelectionSpec::Topic => KeySelection::Topic,
        };

        if (spec.kind == OperationKind::Publish) != (key == KeySelection::Topic) {
            let text = "publish operations, and no others, must have the key “topic”";
            self.add_problem(&format!("{field_path}.key"), text);
        }
        if key == KeySelection::Fresh(KeyPool::Values) && spec.key_from.is_none() {
            let text = "fresh keys have names of their own: write “blobs”, or “none” where nothing \
                        reads them";
            self.add_problem(&format!("{field_path}.pool"), text);
        }
        if key == KeySelection::Any(KeyPool::Blobs) {
            let text = "“blobs” is for fresh keys: write “values” or “none”";
            self.add_problem(&format!("{field_path}.pool"), text);
        }
        key
    }

    fn operation_context(&self, spec: &OperationSpec) -> RequestContext {
        let of_setup = self.setup_values.available().iter();
        let names =
            of_setup.chain(self.named_pools.captures_for(spec)).chain(&self.context().pass_names);
        RequestContext {
            placeholders: PlaceholderScope {
                is_dynamic: true,
                has_repetitions: true,
                names: names.cloned().chain([RUN_PLACEHOLDER.into()]).collect(),
            },
            // The value of an event is JSON, which must not be escaped.
            escapes_text_bodies: spec.kind != OperationKind::Publish,
            allows_captured_urls: true,
            ..self.context().clone()
        }
    }

    /// The part of compiling that operations share with the requests of setup, teardown and cleanup.
    fn compile_request_and_rules(
        &mut self,
        field_path: &str,
        spec: &OperationSpec,
        key: KeySelection,
        shared_rules: &[ResponseRule],
    ) -> Option<Operation> {
        let rules_at = format!("{field_path}.answers");
        let mut rules = self.compile_response_rules(&rules_at, &spec.response_rules);
        rules.extend_from_slice(shared_rules);
        let graphql_rules = spec.graphql_error_rules();
        rules.extend(graphql_rules.iter().filter_map(ResponseRule::compile_implied));
        let captures: Vec<&CaptureSpec> =
            spec.key_from.iter().chain(spec.capture.values()).collect();
        let expectation = self.with_context(self.operation_context(spec), |compiler| {
            compiler.compile_expectation(&format!("{field_path}.expect"), &spec.expect)
        });
        let mut tested_headers =
            Vec::from_iter(rules.iter().filter_map(ResponseRule::tested_header));
        tested_headers.extend(expectation.iter().flat_map(Expectation::tested_headers));
        let places = Vec::from_iter(captures.iter().copied().chain(&tested_headers));
        let request = self.with_context(self.operation_context(spec), |compiler| {
            compiler.compile_capturing_request(
                &format!("{field_path}.request"),
                &spec.request,
                &places,
            )
        });

        let value = spec.value.as_ref().and_then(|value| {
            self.ok_or_report(
                &format!("{field_path}.value.pointer"),
                ValueExtractor::compile(value),
            )
        });
        let version = self.compile_pointer_extractor(
            &format!("{field_path}.version_at"),
            spec.version_at.as_ref(),
        );

        let request = request?;
        let uses = |variable| request.uses_variable(variable);
        let is_own_header = |name: &str| spec.request.headers.contains_key(name);
        // A value that is the whole body can't be missing, so its text is only needed for
        // comparison.
        let may_lack_value = version.is_some()
            || captures
                .iter()
                .any(|it| matches!(it, CaptureSpec::Pointer(_) | CaptureSpec::Regex(_)))
            || value.as_ref().is_some_and(|v| !v.is_whole_body());
        Some(Operation {
            name: spec.name.clone(),
            kind: spec.kind,
            key,
            takes_value: uses(TemplateVariable::Value),
            has_version: version.is_some() || uses(TemplateVariable::Version),
            sends_version: uses(TemplateVariable::Version),
            linearizable: spec.linearizable,
            has_generated_key: false,
            fills_pool: spec.fills_named_pool(),
            cleanup: CleanupRule::CreatesNothing,
            create: CreateTraits::default(),
            access: RecordAccess::default(),
            provides_ids: false,
            is_client_step: false,
            is_sent_to_admin: false,
            pass_names: Vec::new(),
            picks_at_random: false,
            statuses_needing_body: statuses_needing_body(
                &rules,
                expectation.as_ref(),
                may_lack_value,
            ),
            expectation,
            shared_header_names: Vec::from_iter(
                self.context().shared_headers.keys().filter(|name| !is_own_header(name)).cloned(),
            ),
            sends_password: !list_passwords(&spec.request).is_empty(),
            only_logs_in: only_logs_in(spec),
            is_guessed_delete: false,
            login_stage: LoginStage::default(),
            id_names: spec
                .capture
                .keys()
                .filter(|name| *name == CLIENT_KEY_NAME || self.id_names.contains(*name))
                .cloned()
                .collect(),
            row_files: request.files_in_head(),
            key_from: spec.key_from.clone(),
            captures: self.needed_captures(spec),
            find_by: spec.find_by.clone(),
            request,
            rules,
            value,
            version,
        })
    }

    /// `None` if nothing is expected.
    fn compile_expectation(
        &mut self,
        field_path: &str,
        list: &ExpectationList,
    ) -> Option<Expectation> {
        if list.0.len() > MAX_RULES {
            self.add_problem(field_path, format!("has more than {MAX_RULES} conditions"));
        }
        let mut items = Vec::new();
        for (index, spec) in list.0.iter().enumerate().take(MAX_RULES) {
            let field_path =
                if list.0.len() > 1 { &format!("{field_path}.{index}") } else { field_path };
            for problem in spec.condition.header.iter().flat_map(|name| header_problems(name, "")) {
                self.add_problem(field_path, problem);
            }
            let item = ExpectationItem::compile(spec, &self.context().placeholders);
            items.extend(self.ok_or_report(field_path, item));
        }
        (!list.is_empty()).then_some(Expectation(items))
    }

    fn needed_captures(&self, spec: &OperationSpec) -> BTreeMap<String, CaptureSpec> {
        let mut captures = spec.capture.clone();
        captures.retain(|name, _| name == CLIENT_KEY_NAME || !self.unneeded_values.contains(name));
        captures
    }

    /// Checks `key_from` and `capture` of an operation.
    fn check_operation_captures(&mut self, field_path: &str, spec: &OperationSpec) {
        self.check_captures(field_path, &spec.capture);
        if !spec.has_named_pool() && spec.key_from.is_some() {
            let text = "captured values need a pool of their own: write a name such as “items” here, and in the operations that use them";
            self.add_problem(&format!("{field_path}.pool"), text);
        }
        let Some(place) = &spec.key_from else {
            if spec.has_named_pool()
                && !matches!(
                    spec.key,
                    KeySelectionSpec::Known | KeySelectionSpec::Forget | KeySelectionSpec::Fresh
                )
            {
                self.add_problem(
                    &format!("{field_path}.key"),
                    "in a named pool, write fresh, known or forget, or add “key_from”",
                );
            }
            return;
        };
        self.check_capture_place(&format!("{field_path}.key_from"), place);
        if !matches!(
            (spec.kind, spec.key),
            (OperationKind::Write, KeySelectionSpec::Fresh)
                | (OperationKind::Read, KeySelectionSpec::Any)
        ) {
            let text = "with “key_from”, write “fresh” for a write that creates an item, or “any” for a read that lists items";
            self.add_problem(&format!("{field_path}.key"), text);
        }
    }

    fn check_captures(&mut self, field_path: &str, captures: &BTreeMap<String, CaptureSpec>) {
        for (name, place) in captures {
            let field_path = format!("{field_path}.capture.{name}");
            self.check_value_name(&field_path, name);
            self.check_capture_place(&field_path, place);
        }
    }

    fn check_value_name(&mut self, field_path: &str, name: &str) {
        if !is_identifier(name) || is_reserved_name(name) {
            self.add_problem(field_path, format!("“{name}” can't name a captured value: use a-z, 0-9 and _, and no built-in placeholder"));
        }
    }

    fn check_capture_place(&mut self, field_path: &str, place: &CaptureSpec) {
        match place {
            CaptureSpec::Pointer(pointer) => {
                self.ok_or_report(field_path, JsonPointer::parse(pointer));
            }
            CaptureSpec::Header(name) => self.check_header(field_path, name, ""),
            CaptureSpec::Regex(pattern) | CaptureSpec::Location(pattern) => {
                self.ok_or_report(field_path, pattern.regex());
            }
            CaptureSpec::Cookie(_) => self.add_cookie_problem(field_path),
        }
    }

    fn compile_response_rules(
        &mut self,
        field_path: &str,
        specs: &[ResponseRuleSpec],
    ) -> Vec<ResponseRule> {
        if specs.len() > MAX_RULES {
            self.add_problem(
                field_path,
                format!("{} rules are too many: up to {MAX_RULES}", specs.len()),
            );
        }
        let mut rules = Vec::new();
        for (i, spec) in specs.iter().enumerate().take(MAX_RULES) {
            if let Some(header) = spec.when.as_ref().and_then(|when| when.header.as_ref()) {
                for problem in header_problems(header, "") {
                    self.add_problem(&format!("{field_path}.{i}.when.header"), problem);
                }
            }
            match ResponseRule::compile(spec) {
                Ok(rule) => rules.push(rule),
                Err((field, message)) => {
                    self.add_problem(&format!("{field_path}.{i}.{field}"), message);
                }
            }
        }
        rules
    }

    pub(super) fn compile_pointer_extractor(
        &mut self,
        field_path: &str,
        pointer: Option<&String>,
    ) -> Option<ValueExtractor> {
        pointer.and_then(|pointer| {
            self.ok_or_report(field_path, ValueExtractor::from_pointer(pointer))
        })
    }

    fn compile_body_condition(
        &mut self,
        field_path: &str,
        spec: Option<&BodyConditionSpec>,
    ) -> Option<BodyCondition> {
        spec.and_then(|spec| self.ok_or_report(field_path, BodyCondition::compile(spec)))
    }
}

/// `may_lack_value`: whether a successful response must be searched for a value.
fn statuses_needing_body(
    rules: &[ResponseRule],
    expectation: Option<&Expectation>,
    may_lack_value: bool,
) -> HttpStatusSet {
    HttpStatusSet::from_predicate(|status| {
        status >= 400
            || may_lack_value && HttpStatusSet::SUCCESSES.contains(status)
            || rules.iter().any(|rule| rule.needs_body_text(status))
            || expectation.is_some_and(|expected| expected.needs_body_text(status))
    })
}

/// The names of all values that a pass of any flow can have.
fn pass_value_names(file: &ProtocolFile) -> Vec<String> {
    let captured =
        file.operations.iter().filter(|spec| !spec.has_named_pool() || file.is_in_flow(&spec.name));
    let captured = captured.flat_map(|spec| spec.capture.keys());
    let fixed =
        file.flows.values().flatten().flat_map(FlowStepSpec::fixed_values).map(|(name, _)| name);
    BTreeSet::from_iter(captured.chain(fixed).cloned()).into_iter().collect()
}

#[cfg(test)]
mod tests {
    use serde_json::Value;
    use serde_json::json;

    use super::*;

    fn problems_after_change(change: impl FnOnce(&mut Value)) -> Vec<String> {
        let mut file = json!({
            "title": "x",
            "operations": [{
                "name": "get", "kind": "read", "key": "known",
                "request": { "method": "GET", "path": "/${key}" }
            }]
        });
        change(&mut file);
        match parse_protocol("custom", &file.to_string()) {
            Ok(_) => Vec::new(),
            Err(list) => list.into_iter().map(|(field, text)| format!("{field}: {text}")).collect(),
        }
    }

    #[test]
    fn minimal_protocol_is_valid() {
        assert_eq!(problems_after_change(|_| {}), [""; 0]);
    }

    #[test]
    fn reports_each_error_with_its_field_path() {
        type ProtocolJsonMutation = fn(&mut Value);
        let cases: [(ProtocolJsonMutation, &str); 12] = [
            (|f| f["title"] = json!(""), "title: needs 1 to 60"),
            (|f| f["version"] = json!(99), "version: 99 is not known"),
            (|f| f["operations"] = json!([]), "operations: needs 1 to 255"),
            (|f| f["oprations"] = json!([]), ": The protocol is invalid"),
            (
                |f| f["operations"][0]["request"]["path"] = json!("x ${kee}"),
                "operations.0.request.path",
            ),
            (
                |f| f["operations"][0]["request"]["path"] = json!("/${api_key}"),
                "is not allowed in a URL",
            ),
            (|f| f["operations"][0]["name"] = json!("Get it"), "operations.0.name"),
            (|f| f["operations"][0]["kind"] = json!("publish"), "operations.0.key"),
            (
                |f| f["operations"][0]["answers"] = json!([{ "class": "good" }]),
                "operations.0.answers.0.class: “good” is not a class",
            ),
            (|f| f["headers"] = json!({ "X": "a\nb" }), "headers.X: contains"),
            (|f| f["hint"] = json!({}), "hint: needs a pointer or a header"),
            (
                |f| f["leader"] = json!({ "request": { "method": "GET", "path": "/${key}" } }),
                "leader: its requests have no key",
            ),
        ];
        for (change, expected) in cases {
            let found = problems_after_change(change);
            assert!(found.iter().any(|p| p.contains(expected)), "{expected}: {found:?}");
        }
        let twice = problems_after_change(|f| {
            let operation = f["operations"][0].clone();
            f["operations"] = json!([operation.clone(), operation]);
        });
        assert_eq!(twice, ["operations.1.name: “get” appears twice"]);
    }

    #[test]
    fn problems_name_the_place_and_the_remedy() {
        let body = "/operations/0/request/body";
        for (pointer, value, field, message) in [
            (body, json!({ "a": "${lease}" }), "operations.0.request.body", "“lease” is not known"),
            (
                body,
                json!({ "a": "${password}" }),
                "operations.0.request.body",
                "“password” is not known",
            ),
            (body, json!("${int(9,1)}"), "operations.0.request.body", "${int(1,100)}"),
            (body, json!("${file(/etc/passwd)}"), "operations.0.request.body", "contains no paths"),
            (body, json!({ "$repeat": 2 }), "operations.0.request.body", "needs a count"),
            (
                body,
                json!({ "$repeat": 99999, "item": "${text(99999)}" }),
                "operations.0.request.body",
                "64 MiB",
            ),
            (
                body,
                json!({ "a": "x${uuid|typed}" }),
                "operations.0.request.body",
                "the whole value",
            ),
            (
                "/operations/0/request/headers",
                json!({ "X-Key": "${api_key}" }),
                "operations.0.request.headers.X-Key",
                "not allowed",
            ),
            (
                "/operations/0/key_from/pointer",
                json!("id"),
                "operations.0.key_from",
                "not a JSON pointer",
            ),
            ("/operations/0/key", json!("known"), "operations.0.key", "“fresh”"),
            ("/operations/1/pool", json!("item"), "operations.1.pool", "nothing fills"),
            (
                "/login/request/body",
                json!({ "password": "hunter2" }),
                "login.request",
                "would be saved",
            ),
            (
                "/login/request/path",
                json!("/login?p=${password}"),
                "login.request.path",
                "not allowed in a URL",
            ),
            ("/setup/0/request/path", json!("/${key}"), "setup.0", "${run}"),
            ("/auth", json!(null), "auth", "needs the token's header"),
        ] {
            let mut file = json!({
                "title": "T", "auth": { "header": "Authorization" },
                "login": { "request": { "method": "POST", "path": "/login", "body": "${password}" }, "token": { "pointer": "/t" } },
                "setup": [{ "request": { "method": "PUT", "path": "/" } }],
                "operations": [
                    { "name": "create", "kind": "write", "key": "fresh", "pool": "items", "key_from": { "pointer": "/id" },
                      "capture": { "lease": { "header": "Lease" } }, "request": { "method": "POST", "path": "/", "body": "", "headers": {} } },
                    { "name": "get", "kind": "read", "key": "known", "pool": "items", "request": { "method": "GET", "path": "/${key}" } },
                ],
            });
            parse_protocol("custom", &file.to_string()).unwrap();
            *file.pointer_mut(pointer).unwrap() = value;
            let problems = parse_protocol("custom", &file.to_string()).unwrap_err();
            assert!(
                problems[0].0 == field
                    && problems[0].1.contains(message)
                    && !problems[0].1.contains("hunter2"),
                "{problems:?}"
            );
        }
    }

    #[test]
    fn shares_headers_and_detects_cors_simple_requests() {
        let file = json!({
            "title": "x",
            "headers": { "Accept": "a/b" },
            "operations": [
                { "name": "a", "kind": "write", "key": "any",
                  "request": { "method": "POST", "path": "/", "body": { "k": "${key}" }, "type": "text/plain" } },
                { "name": "b", "kind": "write", "key": "any", "request": { "method": "POST",
                  "path": "/", "body": { "k": "${key}" }, "type": "application/json" } },
                { "name": "c", "kind": "write", "key": "any",
                  "request": { "method": "POST", "path": "/", "body": "k=${key}&v=${value}",
                  "type": "application/x-www-form-urlencoded" } }
            ]
        });
        let protocol = parse_protocol("custom", &file.to_string()).unwrap();
        let choice = super::super::OperationArgs { key: "a \"b", value: "c&d", version: "" };
        let requests: Vec<_> = (0..3).map(|op| protocol.build_request(op, &choice)).collect();
        assert_eq!(
            requests.iter().map(|r| r.is_cors_simple()).collect::<Vec<_>>(),
            [true, false, true]
        );
        assert_eq!(requests[0].body, r#"{"k":"a \"b"}"#);
        assert_eq!(requests[2].body, "k=a+%22b&v=c%26d");
        let takes: Vec<bool> = protocol.operations().iter().map(|o| o.takes_value).collect();
        assert_eq!(takes, [false, false, true]);
    }
}
