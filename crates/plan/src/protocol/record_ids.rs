//! What the templates of an operation say about the records that it addresses: whether they are the
//! run's own, or may have existed before.

use super::edit::{REMOVING_ENDPOINTS, edit_body_fields, is_literal_id, strip_query};
use super::encoding::PlaceholderEncoding;
use super::file::{CaptureSpec, OperationSpec, RequestSpec};
use super::placeholder::{Placeholder, TemplateVariable, parse_dynamic};
use super::template::TextTemplate;
use super::{Operation, OperationKind, Protocol};

/// Final path segments of requests that change an item with POST.
const UPDATING_ENDPOINTS: [&str; 8] =
    ["archive", "cancel", "close", "deactivate", "disable", "edit", "rename", "update"];

/// How to judge the IDs that an operation returns.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CreateTraits {
    /// The protocol states that they are new.
    pub always_creates: bool,
    /// Its requests differ in values that existing records may have, such as cells or numbers. So
    /// different IDs do not rule out an upsert.
    pub has_supplied_values: bool,
    /// Such a value is the ID itself.
    pub supplies_id: bool,
    /// The captured values by which a delete addresses its items, if that does not use the key.
    pub id_captures: Vec<String>,
    /// The segments before `${key}` in the paths of its pool.
    pub(super) collections: Vec<String>,
}

/// How a write addresses records that may have existed before the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExistingRecords {
    Listed,
    Numbered,
    Supplied,
    Fixed,
}

impl ExistingRecords {
    pub fn label(self) -> &'static str {
        match self {
            ExistingRecords::Listed => "IDs from a list",
            ExistingRecords::Numbered => "numbered IDs",
            ExistingRecords::Supplied => "IDs from a data file or a range",
            ExistingRecords::Fixed => "a fixed ID or path",
        }
    }
}

/// What a part of a request consists of. Of several placeholders, the highest one counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum ValueSource {
    Literal,
    Supplied,
    /// A key, a unique value, or a value that the run has captured.
    Own,
}

fn source_of(template: &str) -> ValueSource {
    let placeholders = template.split("${").skip(1).filter_map(|rest| rest.split('}').next());
    let sources = placeholders.map(|text| {
        let (name, encoder) = text.split_once('|').unwrap_or((text, ""));
        match parse_dynamic(name.trim()) {
            Some(Ok(found)) if is_supplied(&found) => ValueSource::Supplied,
            _ if encoder.trim() == "number" => ValueSource::Supplied,
            _ if ["$", "value", "version"].contains(&name.trim()) => ValueSource::Literal,
            _ => ValueSource::Own,
        }
    });
    sources.max().unwrap_or(ValueSource::Literal)
}

fn is_supplied(placeholder: &Placeholder) -> bool {
    match placeholder {
        Placeholder::Generated(value) => !value.is_unique(),
        other => matches!(other, Placeholder::Column { .. }),
    }
}

fn last_segment(path: &str) -> &str {
    strip_query(path).trim_end_matches('/').rsplit('/').next().unwrap_or_default()
}

/// The source of the body's field `id`, or of the one that has the name of the returned ID.
fn id_field_source(spec: &OperationSpec) -> Option<ValueSource> {
    let returned = match &spec.key_from {
        Some(CaptureSpec::Pointer(pointer)) => last_segment(pointer),
        _ => "id",
    };
    let mut source = None;
    edit_body_fields(&mut spec.request.clone(), &mut |name, value| {
        if ["id", "_id", returned].iter().any(|id| id.eq_ignore_ascii_case(name)) {
            source = source.max(Some(source_of(value)));
        }
    });
    source
}

pub(super) fn assign_create_traits(specs: &[OperationSpec], operations: &mut [Operation]) {
    for (op, spec) in specs.iter().enumerate().take(operations.len()) {
        let pool = || specs.iter().zip(&*operations).filter(|(other, _)| other.pool == spec.pool);
        let deletes = pool().filter(|(_, other)| {
            other.is_delete() && !other.request.uses_variable(TemplateVariable::Key)
        });
        let id_captures = deletes
            .flat_map(|(_, delete)| [&delete.request.path, &delete.request.body])
            .flat_map(TextTemplate::placeholders)
            .filter_map(|found| match found {
                (Placeholder::Named(name), _) if spec.capture.contains_key(name) => {
                    Some(name.clone())
                }
                _ => None,
            });
        let collections = pool().filter_map(|(other, _)| {
            Some(last_segment(other.request.path.split_once("/${key")?.0).into())
        });
        let id_sources = [Some(source_of(last_segment(&spec.request.path))), id_field_source(spec)];
        let traits = CreateTraits {
            always_creates: spec.always_creates,
            has_supplied_values: operations[op].request.placeholders().any(|(found, encoder)| {
                is_supplied(found) || encoder == PlaceholderEncoding::Number
            }),
            supplies_id: id_sources.contains(&Some(ValueSource::Supplied)),
            id_captures: id_captures.collect(),
            collections: collections.collect(),
        };
        operations[op].create = traits;
    }
}

impl Operation {
    /// Whether a text is a whole path segment or value in the fixed parts of its request.
    pub fn has_literal(&self, text: &str) -> bool {
        let is_boundary = |c: Option<char>| c.is_none_or(|c| "\"'/?=&:,[]{}()<>\\\r\n".contains(c));
        let mut literals = [&self.request.path, &self.request.body]
            .into_iter()
            .flat_map(TextTemplate::literal_segments);
        literals.any(|literal| {
            literal.match_indices(text).any(|(at, _)| {
                is_boundary(literal[..at].chars().rfind(|c| *c != ' '))
                    && is_boundary(literal[at + text.len()..].chars().find(|c| *c != ' '))
            })
        })
    }
}

impl Protocol {
    /// Whether an operation may update or delete existing records, if `sent` are all operations of
    /// the load.
    pub fn existing_records_changed_by(
        &self,
        op: usize,
        sent: &[&Operation],
    ) -> Option<ExistingRecords> {
        let (operation, spec) = (self.operations.get(op)?, self.file.operations.get(op)?);
        if operation.kind != OperationKind::Write || operation.create.always_creates {
            return None;
        }
        let uses_items = operation.named_pool().is_some() && !operation.fills_pool;
        let mut providers = sent.iter().filter(|other| {
            uses_items && other.fills_pool && other.named_pool() == operation.named_pool()
        });
        let by_pool = providers.find_map(|provider| match provider.kind {
            OperationKind::Read => Some(ExistingRecords::Listed),
            _ => provider.create.supplies_id.then_some(ExistingRecords::Supplied),
        });
        let RequestSpec { path, body, .. } = &spec.request;
        let action = last_segment(path).trim_start_matches('_');
        let removes = operation.is_delete()
            || spec.request.method == super::HttpMethod::Delete
            || REMOVING_ENDPOINTS.contains(&action);
        let changes = operation.overwrites()
            || removes
            || UPDATING_ENDPOINTS.contains(&action)
            || is_literal_id(action);
        let body = body.as_ref().map(crate::json::to_compact_string).unwrap_or_default();
        let has_own_id = body.contains("${key")
            || id_field_source(spec) == Some(ValueSource::Own)
            || (uses_items || removes) && source_of(&body) == ValueSource::Own;
        by_pool.or(match source_of(path) {
            ValueSource::Own => None,
            _ if operation.uses_key_number() => Some(ExistingRecords::Numbered),
            _ if operation.create.supplies_id => Some(ExistingRecords::Supplied),
            _ if !changes => None,
            ValueSource::Supplied => Some(ExistingRecords::Supplied),
            _ if has_own_id && !is_literal_id(action) => None,
            _ if removes && source_of(&body) == ValueSource::Supplied => {
                Some(ExistingRecords::Supplied)
            }
            ValueSource::Literal => Some(ExistingRecords::Fixed),
        })
    }
}
