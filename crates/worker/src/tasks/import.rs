//! Imports a file that the user picked. It is read in chunks, because the worker has the blob, not
//! its content.

use fwit_analysis::run::merge::PartJoiner;
use fwit_page_forms::target::Target;
use fwit_plan::data::{RunInputs, SuppliedFile, SuppliedInputs};
use fwit_plan::protocol::{CUSTOM_PROTOCOL, parse_protocol};
use web_sys::Blob;

use super::PagePort;
use crate::browser::blob::BlobReader;
use fwit_import::{ImportEntry, ImportOverrides, ImportedItem, ValueInterpretation};
use fwit_request_import::RequestOrder;
use fwit_run_file::read_run_file;
use fwit_worker_protocol::{ApplyText, FromWorker, OpenedExperiment, OpenedItem, OpenedRun};

/// Sends the page each item of the file, and a last message at the end. A page that needs no more
/// items ends the worker.
pub(super) fn import_file(
    port: &PagePort,
    name: &str,
    interpretations: &[String],
    file: Option<Blob>,
) {
    let interpretations = ImportOverrides(
        interpretations.iter().filter_map(|name| ValueInterpretation::from_name(name)).collect(),
    );
    let reader =
        file.ok_or("There is no file.".to_string()).and_then(|file| BlobReader::new(&file));
    match reader {
        Ok(reader) => {
            let mut report_progress = |read| {
                port.send_message(&FromWorker::ImportProgress { bytes_read: read });
                true
            };
            fwit_import::import_file_with_overrides(
                &interpretations,
                name,
                reader,
                &mut report_progress,
                &mut |found| {
                    port.send_message(&to_imported_message(found));
                },
            );
        }
        Err(error) => {
            port.send_message(&FromWorker::Imported { name: name.to_string(), item: Err(error) });
        }
    }
    port.send_message(&FromWorker::ImportFinished);
}

fn to_imported_message(ImportEntry { name, item }: ImportEntry) -> FromWorker {
    let item = item.map_err(|error| error.to_string()).and_then(|item| match item {
        ImportedItem::Run(file) if file.part_of.is_some() => {
            Ok(OpenedItem::Part(fwit_plan::json::to_compact_string(&file)))
        }
        ImportedItem::Run(file) => Ok(OpenedItem::Run(Box::new(super::to_opened_run(&file)))),
        ImportedItem::Experiment(bytes) => {
            let (file, view) = fwit_analysis::experiment::read_and_analyze_experiment(&bytes)
                .map_err(|e| e.to_string())?;
            let json = fwit_plan::json::to_compact_string(&file);
            Ok(OpenedItem::Experiment(Box::new(OpenedExperiment { json, view })))
        }
        ImportedItem::Plan(text) => Ok(OpenedItem::Plan(text)),
    });
    FromWorker::Imported { name, item }
}

pub(super) fn join_parts(files: Vec<String>) -> Result<Vec<(usize, OpenedRun)>, String> {
    let (mut joiner, mut first_files) = (PartJoiner::default(), Vec::new());
    for (index, json) in files.into_iter().enumerate() {
        let mut file = read_run_file(json.as_bytes()).map_err(|error| error.to_string())?;
        let Some(part) = file.part_of.take() else { continue };
        joiner.add(&part, file)?;
        first_files.resize(joiner.run_count(), index);
    }
    let runs = first_files.into_iter().zip(joiner.into_runs());
    runs.map(|(first_file, run)| Ok((first_file, super::to_opened_run(&run?)))).collect()
}

pub(super) fn apply_text_to_target(
    ApplyText { target_json, text, only, is_native, is_in_order }: &ApplyText,
) -> Result<String, String> {
    let mut target: Target =
        fwit_plan::json::parse_json(target_json.as_bytes()).map_err(|error| error.to_string())?;
    target.draft.native = is_native.then(Default::default);
    let order = if *is_in_order { RequestOrder::Kept } else { RequestOrder::Ignored };
    let applied = target.apply_text(text, only, order)?;
    Ok(fwit_plan::json::to_compact_string(&(target, applied)))
}

/// Returns the file's entry in a plan, as JSON.
pub(super) fn describe_data_file(
    protocol_json: &str,
    file: SuppliedFile,
) -> Result<String, String> {
    let protocol = parse_protocol(CUSTOM_PROTOCOL, protocol_json)
        .map_err(|_| "Correct the requests first.")?;
    let name = file.name.clone();
    let inputs = RunInputs::load(
        &[&protocol],
        SuppliedInputs { files: vec![file], ..SuppliedInputs::default() },
    )?;
    Ok(fwit_plan::json::to_compact_string(&inputs.file(&name).map(|file| &file.entry)))
}
