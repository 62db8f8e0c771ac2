//! The cells that describe an item in the library's table.

use fwit_analysis::run::view::RunEndReason;
use fwit_quantities::units::format_three_significant_digits;
use fwit_view_model::document::Headline;
use fwit_view_model::document::html::render_headline_text;
use fwit_view_model::library::{LibraryCard, LibraryCardKind};
use fwit_view_model::number_format;
use fwit_view_model::run::import_source::has_start_time;
use fwit_view_model::run::messages;
use leptos::prelude::*;

use crate::browser::local_time::{
    format_local_date, format_local_date_time, shorten_local_date_time,
};
use crate::page::components::{Badge, BadgeTone};
use crate::page::labels::TagButtons;

/// The run's name, followed by what else tells it from other runs.
pub(super) fn render_name(folder: &str, card: LibraryCard) -> impl IntoView + use<> {
    let view_name = if card.kind == LibraryCardKind::Run { "run" } else { "experiment" };
    let href = format!("#/{view_name}/{}", card.id);
    let qualifiers = list_qualifiers(folder, &card).join(", ");
    let expiry = (!card.expires_at.is_empty()).then(|| {
        view! { <Badge text=format!("will be deleted on {}", format_local_date(&card.expires_at)) tone=BadgeTone::Warn /> }
    });
    view! {
        <a href=href title=card.name.clone()>{card.name.clone()}</a>
        " "<small>{qualifiers}</small>
        {expiry}
        <TagButtons tags=card.labels.tags />
    }
}

/// Leaves out the top folder, which names the run's group, and words that its name already has.
fn list_qualifiers<'a>(folder: &'a str, card: &'a LibraryCard) -> Vec<&'a str> {
    let unless_in_name = |word: &'a str| (!card.name.contains(word)).then_some(word);
    let qualifiers = [
        folder.split_once('/').map(|(_, subfolder)| subfolder),
        (card.kind != LibraryCardKind::Run).then_some("experiment"),
        unless_in_name(&card.tool),
        unless_in_name(&card.host),
        card.simulated.then_some("simulated"),
        (card.ended != RunEndReason::Completed).then(|| messages::end_reason_label(card.ended)),
    ];
    qualifiers.into_iter().flatten().collect()
}

/// The headline with the note, the numbers of a single run, and the time.
pub(super) fn render_result_cells(card: LibraryCard) -> impl IntoView {
    let is_run = card.kind == LibraryCardKind::Run;
    let number = move |label, text: Option<String>, is_wrong: bool| {
        view! { <td class="number" class:wrong=is_wrong role="cell" data-label=label>{is_run.then(|| text.unwrap_or("–".into()))}</td> }
    };
    let errors = match card.errors {
        0 => "0".into(),
        _ => format_three_significant_digits(100.0 * card.error_share),
    };
    let note = (!card.labels.note.is_empty()).then(|| view! { <p class="row-note" title=card.labels.note.clone()>{card.labels.note.clone()}</p> });
    view! {
        <td class="row-answer" role="cell">
            {render_headline(card.headline)}
            {(card.warning_count > 0).then(|| view! { <span class="has-caveats" role="img" aria-label="has warnings" title="Has warnings"></span> })}
            {note}
        </td>
        {number("per second", (card.measured_s > 0.0).then(|| format_three_significant_digits(card.rate_per_s)), false)}
        {number("p50, ms", card.p50_us.map(|us| number_format::format_ms(us as f64)), false)}
        {number("errors, %", Some(errors), card.errors > 0)}
        <td class="when" role="cell">{render_start_time(&card.started_at)}</td>
    }
}

pub(super) fn render_headline(text: String) -> impl IntoView {
    view! { <span inner_html=render_headline_text(&Headline::new(text)).into_string()></span> }
}

/// The time for today's runs, and the date for others.
pub(super) fn render_start_time(started_at: &str) -> impl IntoView + use<> {
    let full =
        if has_start_time(started_at) { format_local_date_time(started_at) } else { String::new() };
    let short = shorten_local_date_time(&full).to_string();
    view! { <span title=full>{short}</span> }
}
