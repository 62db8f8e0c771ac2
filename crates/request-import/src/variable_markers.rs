//! How a variable of the source appears in a text until it gets a value or becomes a placeholder.

/// Private-use characters that enclose a variable's name. Input is assumed not to contain them.
pub(crate) const VARIABLE_START: char = '\u{e000}';
pub(crate) const VARIABLE_END: char = '\u{e001}';
pub(crate) const VARIABLE_MARKERS: [char; 2] = [VARIABLE_START, VARIABLE_END];
/// Stands in for the value placeholder until other placeholders are escaped.
pub(crate) const VALUE_MARKER: &str = "\u{e000}\u{e001}";

/// How a variable appears in a text during the import.
pub(crate) fn mark_variable(name: &str) -> String {
    format!("{VARIABLE_START}{name}{VARIABLE_END}")
}

/// Turns variable markers back into `$NAME`, as the user typed it.
pub(crate) fn restore_variable_syntax(text: &str) -> String {
    text.replace(VARIABLE_START, "$").replace(VARIABLE_END, "")
}
