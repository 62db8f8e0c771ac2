//! Passes each query of the page to the code that answers it.

use fwit_analysis::experiment::{ExperimentReadError, read_and_analyze_experiment};
use fwit_analysis::run::merge::PartJoiner;
use fwit_analysis::run::read_run_with_view;
use fwit_analysis::run::recovery::recover_run;
use fwit_page_forms::target::{AppliedText, Target};
use fwit_plan::data::{RunInputs, SuppliedFile, SuppliedInputs};
use fwit_plan::json::to_compact_string;
use fwit_plan::plan::PlanDocument;
use fwit_plan::protocol::{CUSTOM_PROTOCOL, parse_protocol};
use fwit_request_import::RequestOrder;
use fwit_run_file::{RunFileError, read_run_file};
use fwit_tasks::leftover_keys::delete_leftover_keys;
use fwit_tasks::undo_fault::undo_fault;
use fwit_tasks::{check, to_opened_run, trial};
use fwit_view_model::experiment::stored_sentences::with_sentences;
use fwit_worker_protocol::{
    ApplyText, CalibrateBrowser, CheckConnections, DeleteLeftoverKeys, DescribeDataFile,
    EncodeLink, ExportK6Script, ExportRun, ExportedFile, ExtractComparedPart, FindAddresses,
    IdentifyNode, JoinParts, ListOperations, OpenFile, OpenedExperiment, OpenedItem, OpenedRun,
    PackForReport, QueryRequest, RecoverRun, RunKey, SummarizeSelection, TextPurpose, TryProtocol,
    UndoFault, WriteYaml,
};

use super::files::RunFileCache;
use super::host::BrowserHost;
use super::run_comparisons::RunComparisonQueue;
use super::{PagePort, calibrate};

/// Queries that send requests run in the background. The others are answered at once.
pub(super) fn handle_query(
    port: &PagePort,
    comparisons: &RunComparisonQueue,
    files: &RunFileCache,
    id: u32,
    query: QueryRequest,
) {
    match query {
        QueryRequest::CalibrateBrowser(CalibrateBrowser { plan_json }) => {
            let work = calibrate::calibrate_from_plan_json(port.clone(), plan_json);
            port.spawn_and_reply::<CalibrateBrowser>(id, work);
        }
        QueryRequest::CheckConnections(CheckConnections { plan_json, api_key }) => {
            let work = check::check_connections(BrowserHost::new(port), plan_json, api_key);
            port.spawn_and_reply::<CheckConnections>(id, work);
        }
        QueryRequest::FindAddresses(FindAddresses { plan_json, api_key }) => {
            let work = check::probe_extra_addresses(BrowserHost::new(port), plan_json, api_key);
            port.spawn_and_reply::<FindAddresses>(id, work);
        }
        QueryRequest::IdentifyNode(IdentifyNode { plan_json, api_key }) => {
            let work = check::probe_node_status(BrowserHost::new(port), plan_json, api_key);
            port.spawn_and_reply::<IdentifyNode>(id, work);
        }
        QueryRequest::UndoFault(request) => {
            port.spawn_and_reply::<UndoFault>(id, undo_fault(BrowserHost::new(port), request));
        }
        QueryRequest::DeleteLeftoverKeys(request) => {
            let work = delete_leftover_keys(BrowserHost::new(port), request);
            port.spawn_and_reply::<DeleteLeftoverKeys>(id, work);
        }
        QueryRequest::TryProtocol(request) => {
            let work = trial::run_trial(BrowserHost::new(port), request);
            port.spawn_and_reply::<TryProtocol>(id, work);
        }
        QueryRequest::DescribeDataFile(DescribeDataFile { protocol_json, file }) => {
            port.send_reply::<DescribeDataFile>(id, describe_data_file(&protocol_json, file));
        }
        QueryRequest::ListOperations(ListOperations { text }) => {
            let operations = fwit_request_import::list_openapi_operations(&text);
            port.send_reply::<ListOperations>(id, operations);
        }
        QueryRequest::ApplyText(request) => {
            port.send_reply::<ApplyText>(id, apply_text_to_target(&request));
        }
        QueryRequest::WriteYaml(WriteYaml { document_json }) => {
            port.send_reply::<WriteYaml>(id, write_yaml(&document_json));
        }
        QueryRequest::ExportK6Script(ExportK6Script { plan_json }) => {
            port.send_reply::<ExportK6Script>(id, export_k6_script(&plan_json));
        }
        QueryRequest::OpenFile(OpenFile { bytes }) => {
            port.send_reply::<OpenFile>(id, open_saved_file(comparisons, &bytes));
        }
        QueryRequest::RecoverRun(RecoverRun { head, parts }) => {
            let file = recover_run(&head, &parts).map_err(|error| error.to_string());
            port.send_reply::<RecoverRun>(id, file.map(|file| Box::new(to_opened_run(&file))));
        }
        QueryRequest::JoinParts(JoinParts { files }) => {
            port.send_reply::<JoinParts>(id, join_parts(files));
        }
        QueryRequest::SummarizeSelection(SummarizeSelection { run, json, selection }) => {
            let summary = files.summarize_selection(&run, json, &selection);
            port.send_reply::<SummarizeSelection>(id, summary.map(Box::new));
        }
        QueryRequest::ExtractComparedPart(ExtractComparedPart { run, json, part }) => {
            let extracted = files.extract_compared_part(&run, json, &part);
            port.send_reply::<ExtractComparedPart>(id, extracted.map(Box::new));
        }
        QueryRequest::EncodeLink(EncodeLink { run, json, options }) => {
            port.send_reply::<EncodeLink>(id, files.encode_link(&run, json, &options));
        }
        QueryRequest::PackForReport(PackForReport { json }) => {
            port.send_reply::<PackForReport>(id, Ok(fwit_export::pack_file_for_report(&json)));
        }
        QueryRequest::ExportRun(ExportRun { run, json, form }) => {
            port.send_reply::<ExportRun>(id, files.export_run(&run, json, &form).map(Box::new));
        }
    }
}

/// Checks a data file that the user adds to the start screen's form. That is done here, so that the
/// page need not download the parsers.
///
/// Returns the file's entry in a plan, as JSON.
fn describe_data_file(protocol_json: &str, file: SuppliedFile) -> Result<String, String> {
    let protocol = parse_protocol(CUSTOM_PROTOCOL, protocol_json)
        .map_err(|_| "Correct the requests first.")?;
    let name = file.name.clone();
    let inputs = RunInputs::load(
        &[&protocol],
        SuppliedInputs { files: vec![file], ..SuppliedInputs::default() },
    )?;
    Ok(fwit_plan::json::to_compact_string(&inputs.file(&name).map(|file| &file.entry)))
}

/// Applies the text that the user puts into the start screen's box. That is done here, so that the
/// page need not download the parsers.
///
/// Returns the new target and what was applied, as JSON, because the crate of the messages does not
/// depend on the form's types.
fn apply_text_to_target(
    ApplyText { target_json, text, only, is_native, purpose }: &ApplyText,
) -> Result<String, String> {
    let mut target: Target =
        fwit_plan::json::parse_json(target_json.as_bytes()).map_err(|error| error.to_string())?;
    target.draft.native = is_native.then(Default::default);
    let applied = match purpose {
        TextPurpose::Replace if target.needs_choice_of_order(text) => {
            Ok(AppliedText { needs_order: true, ..AppliedText::default() })
        }
        TextPurpose::Replace | TextPurpose::ReplaceAsMix => {
            target.apply_text(text, only, RequestOrder::Ignored)
        }
        TextPurpose::ReplaceInOrder => target.apply_text(text, only, RequestOrder::Kept),
        TextPurpose::AddRequests => target.add_text(text, only),
        TextPurpose::EditYaml => Ok(target.apply_yaml(text)),
    }?;
    Ok(fwit_plan::json::to_compact_string(&(target, applied)))
}

fn write_yaml(document_json: &str) -> Result<String, String> {
    let document = fwit_plan::json::parse_json::<PlanDocument>(document_json.as_bytes());
    Ok(document.map_err(|error| error.to_string())?.to_yaml())
}

/// Returns the script, and what it leaves out of the plan.
fn export_k6_script(plan_json: &str) -> Result<(ExportedFile, Vec<String>), String> {
    let script = fwit_export::k6::export_k6_script(&fwit_tasks::parse_plan(plan_json)?)
        .map_err(|error| error.to_string())?;
    let mime = "text/javascript;charset=utf-8".into();
    Ok((ExportedFile { name: script.name, mime, text: script.text }, script.limitations))
}

/// Reads a run's or an experiment's file. If it is neither, the error says why it is not a run.
fn open_saved_file(comparisons: &RunComparisonQueue, bytes: &[u8]) -> Result<OpenedItem, String> {
    let not_a_run = match read_run_with_view(bytes) {
        Ok((file, view)) => {
            let opened = OpenedRun::new(to_compact_string(&file), view);
            comparisons.cache_per_second_latencies(RunKey::from_run(&opened), &file);
            return Ok(OpenedItem::Run(Box::new(opened)));
        }
        Err(error @ RunFileError::NotARun(_)) => error,
        Err(error) => return Err(error.to_string()),
    };
    match read_and_analyze_experiment(bytes).map(with_sentences) {
        Ok((file, view)) => {
            let json = to_compact_string(&file);
            Ok(OpenedItem::Experiment(Box::new(OpenedExperiment { json, view })))
        }
        Err(ExperimentReadError::NotAnExperiment(_)) => Err(not_a_run.to_string()),
        Err(error) => Err(error.to_string()),
    }
}

/// Returns each run with the index of its first file. Files that are no part are left out.
fn join_parts(files: Vec<String>) -> Result<Vec<(usize, OpenedRun)>, String> {
    let mut joiner = PartJoiner::default();
    let mut first_files = Vec::new();
    for (index, json) in files.into_iter().enumerate() {
        let mut file = read_run_file(json.as_bytes()).map_err(|error| error.to_string())?;
        let Some(part) = file.part_of.take() else { continue };
        joiner.add(&part, file)?;
        first_files.resize(joiner.run_count(), index);
    }
    let runs = first_files.into_iter().zip(joiner.into_runs());
    runs.map(|(first_file, run)| Ok((first_file, to_opened_run(&run?)))).collect()
}
