//! Tracks which variables of a script hold values from responses, such as `ID` in `ID=$(curl … | jq
//! -r .id)`.

use std::collections::BTreeMap;

use fwit_plan::protocol::edit::strip_query;

use crate::id_names::is_id_or_key_name;
use crate::imported_request::ImportedRequest;
use crate::reference_markers::reference_marker;
use crate::response_variables::{FixedValue, ResponseVariable};
use crate::shell::assignment::OutputAssignment;
use crate::urls::{looks_like_url, split_before_path};
use crate::variable_markers::{VARIABLE_END, VARIABLE_START};

/// Where the request that created an item was sent.
#[derive(Debug)]
struct CollectionUrl {
    origin: String,
    path: String,
}

/// The current marker of each variable, while the commands are read in order.
#[derive(Debug, Default)]
pub(super) struct ResponseVariables {
    markers: BTreeMap<String, String>,
    /// For the variables that have a `Location`.
    collections: BTreeMap<String, CollectionUrl>,
    count: usize,
}

impl ResponseVariables {
    /// Replaces the variables in a word that have values from responses.
    pub fn mark_uses(&self, word: &str) -> String {
        let mut parts = word.split(VARIABLE_START);
        let mut out = parts.next().unwrap_or_default().to_string();
        for part in parts {
            if let Some((name, rest)) = part.split_once(VARIABLE_END)
                && let Some(marker) = self.markers.get(name)
            {
                // A whole path, such as `projects/1/items/2`, keeps its slashes.
                let is_whole_path =
                    out.ends_with('/') && split_before_path(&out).path == "/" && rest.is_empty();
                let encoder = if is_whole_path && !is_id_or_key_name(name) { "|raw" } else { "" };
                let collection = self.missing_collection(name, &out);
                out += &format!("{collection}{marker}{encoder}}}{rest}");
            } else {
                out.push(VARIABLE_START);
                out.push_str(part);
            }
        }
        out
    }

    /// Only the ID is captured from a `Location`. Returns the part of its URL that the text before
    /// the variable lacks.
    fn missing_collection(&self, name: &str, before: &str) -> String {
        match self.collections.get(name) {
            Some(CollectionUrl { origin, path }) if before.is_empty() => format!("{origin}{path}/"),
            Some(CollectionUrl { path, .. })
                if !before.ends_with('/') && looks_like_url(before) =>
            {
                format!("{path}/")
            }
            _ => String::new(),
        }
    }

    /// Makes all later uses of a variable the same generated value.
    pub fn fix(&mut self, name: String, template: String) -> FixedValue {
        self.count += 1;
        let marker = reference_marker(&format!("fixed-{}", self.count));
        self.markers.insert(name.clone(), marker.clone());
        self.collections.remove(&name);
        FixedValue { name, marker, template }
    }

    /// Adds the variable to the last request, or to the one whose response is in its source.
    pub fn record(
        &mut self,
        assignment: Option<OutputAssignment>,
        requests: &mut [ImportedRequest],
    ) {
        let Some(OutputAssignment { variable: name, source, place, is_from_location, flow_place }) =
            assignment
        else {
            return;
        };
        let has_response = |request: &&mut ImportedRequest| {
            source
                .as_ref()
                .is_none_or(|source| request.outputs.iter().any(|output| output.name == *source))
        };
        if let Some(request) = requests.iter_mut().rev().find(has_response) {
            self.count += 1;
            let marker = reference_marker(&format!("response-{}", self.count));
            self.markers.insert(name.clone(), marker.clone());
            self.collections.remove(&name);
            if is_from_location {
                let path = strip_query(&request.path).trim_end_matches('/');
                let url = CollectionUrl { origin: request.origin.clone(), path: path.into() };
                self.collections.insert(name.clone(), url);
            }
            let place = place.or(flow_place);
            request.outputs.push(ResponseVariable { name, marker, place });
        }
    }
}
