//! Checks the generated tables of the manual. `UPDATE_GOLDEN=1` writes them.

use clap::{Arg, Command};

use crate::flags::command_definition;

fn assert_docs_table_current(page: &str, table: &str) {
    const GENERATED_MARKER: &str = "<!-- generated -->\n";
    let path = format!("{}/../docs/reference/{page}", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(&path).unwrap();
    let (before, old) = text.split_once(GENERATED_MARKER).unwrap();
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(path, [before, GENERATED_MARKER, table].concat()).unwrap();
    } else {
        assert_eq!(old, table, "UPDATE_GOLDEN=1 cargo test --workspace the_manual_has");
    }
}

fn flag_table_row(flag: &Arg) -> String {
    let takes_value = flag.get_action().takes_values();
    let default = flag.get_default_values().first().filter(|_| takes_value);
    let default =
        default.map(|value| format!(" [default: {}]", value.display())).unwrap_or_default();
    let values: Vec<_> =
        flag.get_possible_values().iter().map(|v| v.get_name().to_owned()).collect();
    let values =
        if values.is_empty() { String::new() } else { format!(" [{}]", values.join(", ")) };
    let short = flag.get_short().map(|letter| format!("-{letter}, ")).unwrap_or_default();
    let help = flag
        .get_long_help()
        .or(flag.get_help())
        .map(ToString::to_string)
        .unwrap_or_default()
        .replace('<', "\\<")
        .replace('*', "\\*");
    let aliases = flag.get_visible_aliases().unwrap_or_default();
    let aliases = String::from_iter(aliases.iter().flat_map(|alias| [", `--", alias, "`"]));
    let cells = [format!("`{short}{flag}`{aliases}"), help + &values + &default];
    format!("| {} |\n", cells.map(|cell| cell.replace('|', "\\|")).join(" | "))
}

fn render_subcommand_sections(command: &Command, path: &str) -> String {
    let mut text = String::new();
    for command in command.get_subcommands().filter(|c| !c.is_hide_set() && c.get_name() != "help")
    {
        let path = format!("{path} {}", command.get_name());
        text += &format!("\n## {path}\n\n{}.\n", command.get_about().unwrap());
        let flags = command.get_arguments().filter(|flag| {
            !flag.is_hide_set() && !["help", "version"].contains(&flag.get_id().as_str())
        });
        let rows = String::from_iter(flags.map(flag_table_row));
        if !rows.is_empty() {
            text += &format!("\n| flag | meaning |\n| --- | --- |\n{rows}");
        }
        text += &render_subcommand_sections(command, &path);
    }
    text
}

#[test]
fn the_manual_has_every_flag() {
    let mut cli = command_definition();
    cli.build();
    assert_docs_table_current("flags.md", &render_subcommand_sections(&cli, "fwit"));
}

#[test]
fn the_manual_has_every_metric() {
    let row = |family: fwit_export::openmetrics::MetricFamily| {
        let labels = family.labels.join(", ");
        format!("| `{}` | {} | {labels} | {} |\n", family.name, family.kind.name(), family.help)
    };
    let rows = fwit_export::openmetrics::METRIC_FAMILIES.map(row).concat();
    assert_docs_table_current(
        "export.md",
        &format!("\n| name | type | labels | meaning |\n| --- | --- | --- | --- |\n{rows}"),
    );
}
