//! Reads a file that the user picked, piece by piece: the worker has the blob, not its content.

use web_sys::Blob;

use super::Port;
use crate::browser::blob::Pieces;
use fwit_import::{Found, Item, Reading, Readings};
use fwit_messages::{FromWorker, OpenedExperiment, OpenedItem};

/// Sends the page each item of the file, and a last message at the end. A page that needs no more
/// items ends the worker.
pub(super) fn read(port: &Port, name: &str, readings: &[String], file: Option<Blob>) {
    let readings = Readings(readings.iter().filter_map(|name| Reading::of(name)).collect());
    let pieces = file.ok_or("There is no file.".to_string()).and_then(|file| Pieces::of(&file));
    match pieces {
        Ok(pieces) => {
            let mut go_on = |read| {
                port.send(&FromWorker::Importing { read });
                true
            };
            fwit_import::open_as(&readings, name, pieces, &mut go_on, &mut |found| {
                port.send(&imported(found));
            });
        }
        Err(error) => {
            port.send(&FromWorker::Imported { name: name.to_string(), item: Err(error) });
        }
    }
    port.send(&FromWorker::ImportOver);
}

fn imported(Found { name, item }: Found) -> FromWorker {
    let item = item.map_err(|error| error.to_string()).and_then(|item| match item {
        Item::Run(file) => Ok(OpenedItem::Run(Box::new(super::opened(&file)))),
        Item::Experiment(bytes) => {
            let (file, view) = fwit_report::experiment::open(&bytes).map_err(|e| e.to_string())?;
            let json = fwit_model::json::write(&file);
            Ok(OpenedItem::Experiment(Box::new(OpenedExperiment { json, view })))
        }
        Item::Plan(text) => Ok(OpenedItem::Plan(text)),
    });
    FromWorker::Imported { name, item }
}

pub(super) fn protocol(draft_json: &str, text: &str) -> Result<(String, String), String> {
    let mut draft =
        fwit_model::json::read(draft_json.as_bytes()).map_err(|error| error.to_string())?;
    let message = fwit_form::protocol::import_into(&mut draft, text)?;
    Ok((fwit_model::json::write(&draft), message))
}
