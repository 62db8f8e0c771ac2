//! Finds where the requests of a protocol use data files.

use std::collections::BTreeSet;

use super::Protocol;
use super::encoding::PlaceholderEncoding;
use super::format_version::DECIMAL_COMMA_VERSION;
use super::placeholder::Placeholder;

/// One use of a data file by a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DataFileUse<'a> {
    pub file: &'a str,
    /// `None` if the whole file is sent.
    pub column: Option<&'a str>,
    /// Whether the cell is in the path, before the query.
    pub is_in_path: bool,
    /// Whether it has the encoder `typed`, in a protocol that reads decimal commas.
    pub is_typed: bool,
    /// For messages: `the body of “create”`.
    pub place: String,
}

impl Protocol {
    pub fn data_file_uses(&self) -> Vec<DataFileUse<'_>> {
        let mut uses = Vec::new();
        for (name, request) in self.dynamic_requests() {
            let headers =
                request.header_templates.iter().map(|(_, template)| ("a header", template));
            for (part, template) in
                headers.chain([("the path", &request.path), ("the body", &request.body)])
            {
                for (placeholder, encoder) in template.placeholders() {
                    let (file, column) = match placeholder {
                        Placeholder::Column { file, column } => (file, Some(column.as_str())),
                        Placeholder::File(file) => (file, None),
                        _ => continue,
                    };
                    let is_in_path =
                        request.path.placeholders_before_query().any(|other| other == placeholder);
                    uses.push(DataFileUse {
                        file,
                        column,
                        is_in_path,
                        is_typed: encoder == PlaceholderEncoding::Typed
                            && self.file.version >= DECIMAL_COMMA_VERSION,
                        place: format!("{part} of “{name}”"),
                    });
                }
            }
        }
        uses
    }

    /// The names of the data files that it needs.
    pub fn data_file_names(&self) -> BTreeSet<&str> {
        self.data_file_uses().into_iter().map(|found| found.file).collect()
    }
}

#[cfg(test)]
mod tests {
    use crate::protocol::compile::parse_protocol;

    #[test]
    fn a_data_file_in_a_cleanup_request_counts_as_used() {
        let json = r#"{"version": 3, "title": "t", "operations": [{
            "name": "put", "kind": "write", "key": "any", "pool": "none",
            "request": {"method": "PUT", "path": "/${key}"},
            "cleanup": {"method": "DELETE", "path": "/${key}?by=${users.name}"}}]}"#;
        let protocol = parse_protocol("custom", json).unwrap();
        assert_eq!(protocol.data_file_uses().len(), 1);
    }
}
