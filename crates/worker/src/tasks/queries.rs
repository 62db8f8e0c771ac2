//! Passes each query of the page to the code that answers it.

use fwit_analysis::run::recovery::recover_run;
use fwit_tasks::{check, to_opened_run, trial};
use fwit_worker_protocol::{
    ApplyText, CalibrateBrowser, CheckConnections, DescribeDataFile, EncodeLink, ExportK6Script,
    ExportRun, ExtractComparedPart, FindAddresses, IdentifyNode, JoinParts, ListOperations,
    OpenFile, PackForReport, QueryRequest, RecoverRun, SummarizeSelection, TryProtocol,
};

use super::data_file::describe_data_file;
use super::files::RunFileCache;
use super::host::BrowserHost;
use super::k6_script::export_k6_script;
use super::parts::join_parts;
use super::run_comparisons::RunComparisonQueue;
use super::saved_file::open_saved_file;
use super::target_text::apply_text_to_target;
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
