//! Imports a file that the user picked. It is read in chunks, because the worker has the blob, not
//! its content.

use fwit_import::{ImportEntry, ImportOverrides, ImportedItem, ValueInterpretation};
use fwit_tasks::to_opened_run;
use fwit_view_model::experiment::stored_sentences::with_sentences;
use fwit_worker_protocol::{FromWorker, OpenedExperiment, OpenedItem};
use web_sys::Blob;

use super::PagePort;
use crate::browser::blob::BlobReader;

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
        ImportedItem::Run(file) => Ok(OpenedItem::Run(Box::new(to_opened_run(&file)))),
        ImportedItem::Experiment(bytes) => {
            let (file, view) = fwit_analysis::experiment::read_and_analyze_experiment(&bytes)
                .map(with_sentences)
                .map_err(|e| e.to_string())?;
            let json = fwit_plan::json::to_compact_string(&file);
            Ok(OpenedItem::Experiment(Box::new(OpenedExperiment { json, view })))
        }
        ImportedItem::Plan(text) => Ok(OpenedItem::Plan(text)),
    });
    FromWorker::Imported { name, item }
}
