//! Sends the data files of a message in chunks, because the native engine limits a message's size.

use fwit_plan::data::SuppliedInputs;

use crate::{QueryRequest, ToWorker};

const FILE_CHUNK_BYTES: usize = 1 << 20;

impl ToWorker {
    pub fn inputs_mut(&mut self) -> Option<&mut SuppliedInputs> {
        match self {
            ToWorker::Start(start) | ToWorker::Experiment(start) => Some(&mut start.inputs),
            ToWorker::Query { request: QueryRequest::TryProtocol(trial), .. } => {
                Some(&mut trial.inputs)
            }
            _ => None,
        }
    }

    /// The content of its data files in chunks, and then the message without that content.
    pub fn into_chunks(mut self) -> Vec<ToWorker> {
        let mut messages = Vec::new();
        for file in self.inputs_mut().into_iter().flat_map(|inputs| &mut inputs.files) {
            messages.extend(std::mem::take(&mut file.bytes).chunks(FILE_CHUNK_BYTES).map(
                |bytes| ToWorker::FileChunk { name: file.name.clone(), bytes: bytes.to_vec() },
            ));
        }
        messages.push(self);
        messages
    }
}
