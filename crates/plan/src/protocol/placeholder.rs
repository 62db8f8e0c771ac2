//! The placeholders of templates, and where their values come from.

use std::fmt::Debug;
use std::sync::Arc;

use super::generated::GeneratedValue;

/// The placeholder for the run's ID.
pub const RUN_PLACEHOLDER: &str = "run";
/// The placeholder for a client's number, from 0.
pub const CLIENT_PLACEHOLDER: &str = "client";
/// A value of this name that a client's setup captures becomes that client's API key.
pub const CLIENT_KEY_NAME: &str = "client_key";
/// The placeholders of a login for the parts of a key `user:password`.
pub const USER_PLACEHOLDER: &str = "user";
pub const PASSWORD_PLACEHOLDER: &str = "password";
/// A login that has it takes a key `user:password:secret`.
pub const CLIENT_SECRET_PLACEHOLDER: &str = "client_secret";

/// Maximum length of a name for which [`is_identifier`] holds. Such a name is ASCII.
pub(super) const MAX_IDENTIFIER_CHARS: usize = 60;

/// A value that the caller of a template provides as text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TemplateVariable {
    /// The key; for events, the topic.
    Key,
    /// The value; for events, their JSON text.
    Value,
    /// The key's version, as the client last saw it.
    Version,
    /// The last position seen in an event stream; only for resuming.
    Position,
    /// The ID of another node; only in requests of faults.
    Target,
    /// The API key; only in a login, in the steps of a client, and in the text added to the path of an event stream.
    ApiKey,
}

/// What a placeholder stands for.
#[derive(Clone, Debug, PartialEq)]
pub enum Placeholder {
    Variable(TemplateVariable),
    Generated(GeneratedValue),
    /// `${users.email}`: a cell in the current row of a data file.
    Column {
        file: String,
        column: String,
    },
    /// `${file(photo)}`: the whole content of a data file.
    File(String),
    /// A captured value, the run's ID, or a part of the credentials.
    Named(String),
}

/// The placeholders that a template may have besides the [`TemplateVariable`]s.
#[derive(Clone, Debug, Default)]
pub struct PlaceholderScope {
    /// Whether generated values, data files and `names` are allowed.
    pub is_dynamic: bool,
    /// Whether `$repeat` has its meaning. In version 1 it is plain data.
    pub has_repetitions: bool,
    pub names: Vec<String>,
}

/// A cell of a data file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DataCell<'a> {
    pub text: &'a str,
    /// The text is a JSON value other than a string, from a JSON Lines file.
    pub is_json: bool,
    /// The numbers of its column are written like `1.234,5`.
    pub has_decimal_comma: bool,
}

/// The source of one request's generated values, rows and captured values.
pub trait DynamicValues: Debug {
    fn generate(&self, value: &GeneratedValue) -> String;
    /// All cells of one file come from the same row.
    fn cell(&self, file: &str, column: &str) -> Option<DataCell<'_>>;
    fn file_content(&self, file: &str) -> Option<&Arc<[u8]>>;
    fn named_value(&self, name: &str) -> Option<ValueText>;
    /// Calls `render` for one item of a repetition, which has rows of its own.
    fn with_new_rows(&self, render: &mut dyn FnMut());
}

/// The value of a [`Placeholder::Named`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ValueText {
    pub text: String,
    /// Whether the text is JSON, such as a number or a list, which a JSON body has without quotes.
    pub is_json: bool,
    /// For a relative URL, the URL of its response. That is only a path if a node has sent it.
    pub base_url: Option<Box<str>>,
}

impl From<String> for ValueText {
    fn from(text: String) -> ValueText {
        ValueText { text, is_json: false, base_url: None }
    }
}

impl Placeholder {
    /// Whether it is the [`Placeholder::Named`] with this name.
    pub(super) fn has_name(&self, name: &str) -> bool {
        matches!(self, Placeholder::Named(own) if own == name)
    }

    /// Like [`Placeholder::parse`], for a protocol that may be invalid. Any other text is a name.
    pub(super) fn from_name(name: &str) -> Placeholder {
        let known = parse_variable(name).map(Placeholder::Variable);
        let known = known.or_else(|| parse_dynamic(name)?.ok());
        known.unwrap_or_else(|| Placeholder::Named(name.into()))
    }

    /// Parses the text between `${` and `|` or `}`.
    pub fn parse(text: &str, scope: &PlaceholderScope) -> Result<Placeholder, String> {
        if let Some(variable) = parse_variable(text) {
            return Ok(Placeholder::Variable(variable));
        }
        let is_named = scope.names.iter().any(|name| name == text);
        match parse_dynamic(text) {
            Some(dynamic) if scope.is_dynamic => dynamic,
            None if scope.is_dynamic && is_named => Ok(Placeholder::Named(text.into())),
            None if scope.is_dynamic => {
                let names: String = scope.names.iter().map(|name| format!("{name}, ")).collect();
                Err(format!(
                    "“{text}” is not known. Placeholders here are key, value, version, {names}uuid, \
                     int(1,9), float(0,1), choice(a,b), text(20), unique(10), now, FILE.COLUMN and file(FILE). A \
                     captured value must come from a step of a flow, or from every operation that fills this pool. Write \
                     ${{$}} for a plain $"
                ))
            }
            _ => Err(format!(
                "“{text}” is not known: a placeholder is key, value, version, (in an event \
                 stream's path) api_key, (where a subscriber resumes) position or (in a fault) \
                 target"
            )),
        }
    }
}

fn parse_variable(name: &str) -> Option<TemplateVariable> {
    Some(match name {
        "key" => TemplateVariable::Key,
        "value" => TemplateVariable::Value,
        "version" => TemplateVariable::Version,
        "position" => TemplateVariable::Position,
        "api_key" => TemplateVariable::ApiKey,
        "target" => TemplateVariable::Target,
        _ => return None,
    })
}

/// Parses a generated value or a use of a data file. `None` if the text is neither.
pub(super) fn parse_dynamic(text: &str) -> Option<Result<Placeholder, String>> {
    if let Some(generated) = GeneratedValue::parse(text) {
        return Some(generated.map(Placeholder::Generated));
    }
    if let Some(name) = text.strip_prefix("file(").and_then(|rest| rest.strip_suffix(')')) {
        return Some(match is_identifier(name.trim()) {
            true => Ok(Placeholder::File(name.trim().into())),
            false => Err(format!(
                "“{name}” is not the name of a data file: a plan contains no paths. Write \
                 ${{file(photo)}}, and supply the file with --data photo=FILE"
            )),
        });
    }
    let (file, column) = text.split_once('.')?;
    (is_identifier(file) && !column.is_empty())
        .then(|| Ok(Placeholder::Column { file: file.into(), column: column.into() }))
}

/// Whether a text can name an operation, a pool, a captured value or a data file.
pub fn is_identifier(name: &str) -> bool {
    name.len() <= MAX_IDENTIFIER_CHARS
        && name.starts_with(|c: char| c.is_ascii_lowercase())
        && name.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '_')
}

/// Whether an existing record may have the value as its name.
pub(super) fn is_chosen_by_user(placeholder: &Placeholder) -> bool {
    is_supplied(placeholder) || placeholder.has_name(CLIENT_PLACEHOLDER)
}

/// Whether it is a cell, or a generated value that may repeat.
pub(super) fn is_supplied(placeholder: &Placeholder) -> bool {
    match placeholder {
        Placeholder::Generated(value) => !value.is_unique(),
        other => matches!(other, Placeholder::Column { .. }),
    }
}

/// Whether a placeholder of this name already has a meaning.
pub fn is_reserved_name(name: &str) -> bool {
    parse_variable(name).is_some()
        || parse_dynamic(name).is_some()
        || [RUN_PLACEHOLDER, USER_PLACEHOLDER, PASSWORD_PLACEHOLDER].contains(&name)
}
