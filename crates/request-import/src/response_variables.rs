//! The values that several requests share, while each is still a marker.

use fwit_plan::protocol::file::CaptureSpec;
use fwit_plan::protocol::{is_identifier, is_reserved_name};

use crate::notes::Notes;

/// A variable that has a value of a request's response.
#[derive(Clone, Debug)]
pub(crate) struct ResponseVariable {
    pub name: String,
    /// Its placeholder during the import, without the closing brace. It is unique, even if the name
    /// is assigned twice.
    pub marker: String,
    /// `None` if the command's filter is not understood.
    pub place: Option<CaptureSpec>,
}

/// A value of a flow that is generated once for each pass.
#[derive(Clone, Debug)]
pub(crate) struct FixedValue {
    pub name: String,
    pub marker: String,
    pub template: String,
}

impl ResponseVariable {
    /// Its place in the response. If the filter is not understood, it is guessed from the name.
    pub fn place(&self, notes: &mut Notes) -> CaptureSpec {
        self.place.clone().unwrap_or_else(|| {
            let guess = format!("/{}", self.name.to_ascii_lowercase());
            notes.push(format!(
                "The filter that sets {} is not understood: fwit looks at {guess} in the response.",
                self.name
            ));
            CaptureSpec::Pointer(guess)
        })
    }

    pub fn capture_name(&self) -> String {
        let name = self.name.to_ascii_lowercase();
        if is_identifier(&name) && !is_reserved_name(&name) { name } else { format!("the_{name}") }
    }
}
