//! The values that several requests share, while each is still a marker.

use fwit_plan::protocol::file::{CaptureSpec, RequestSpec};
use fwit_plan::protocol::{is_identifier, is_reserved_name};

use crate::notes::Notes;
use crate::placeholders::{MARKER_SIGN, MARKER_START, reference_marker};

/// A variable that has a value of a request's response.
#[derive(Clone, Debug)]
pub(crate) struct ResponseVariable {
    pub name: String,
    /// Its placeholder during the import, without the closing brace. It is unique, even if the name
    /// is assigned twice.
    pub marker: String,
    /// `None` if the command's filter is not understood.
    pub place: Option<CaptureSpec>,
    pub owner: ValueOwner,
}

/// Which record a captured value belongs to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ValueOwner {
    /// The one that the response is about.
    Response,
    /// One that the response only lists or refers to.
    OtherRecord,
    /// The item of a list that shows the unique value with this marker.
    ItemWith(String),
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

    pub fn is_found_by(&self, unique_marker: &str) -> bool {
        matches!(&self.owner, ValueOwner::ItemWith(marker) if marker == unique_marker)
    }

    pub fn capture_name(&self) -> String {
        let name = self.name.to_ascii_lowercase();
        if is_identifier(&name) && !is_reserved_name(&name) { name } else { format!("the_{name}") }
    }
}

/// Returns these names.
pub(crate) fn replace_markers_by_names(
    request: &mut RequestSpec,
    variables: &[ResponseVariable],
) -> Vec<String> {
    let mut json = fwit_plan::json::to_compact_string(request);
    let mut names = Vec::new();
    while let Some((before, rest)) = json.split_once(MARKER_START) {
        let (inside, after) = rest.split_once('}').unwrap_or((rest, ""));
        let id = inside.split(MARKER_SIGN).next().unwrap_or_default();
        let variable = variables.iter().find(|variable| variable.marker == reference_marker(id));
        let name = variable.map_or(id, |variable| &variable.name).to_string();
        json = format!("{before}{name}{after}");
        names.push(name);
    }
    if let Ok(replaced) = fwit_plan::json::parse_json(json.as_bytes()) {
        *request = replaced;
    }
    names
}
