//! Renders the parts of a result's frame that look the same on the page and in the HTML report.

use fwit_analysis::judgement::caveat::{Cause, Caveats};
use fwit_analysis::judgement::sentence::Headline;
use fwit_quantities::units::capitalize;
use maud::{Markup, html};

use super::html::{UntrustedText, color_css_class};
use crate::comparison::compared_runs::{MAX_NAMED_GROUPS, RunStyle};

/// Longer texts are set smaller, so that they do not move the filters on a wide screen.
const MAX_HEADLINE_CHARS: usize = 76;
const MAX_REASON_CHARS: usize = 160;

/// The names of the runs in their colours, the baseline first.
pub fn render_keys(keys: &[RunStyle]) -> Markup {
    let shown = match keys {
        [baseline, others @ ..] if keys.len() > MAX_NAMED_GROUPS => {
            let name = format!("{} others", others.len());
            vec![baseline.clone(), RunStyle { name, ..RunStyle::default_for_index(1) }]
        }
        _ => keys.to_vec(),
    };
    html! {
        @for (index, key) in shown.iter().enumerate() {
            @if index == 1 { span.versus { " → " } }
            span class={ "key " (color_css_class(key.color())) @if key.line_style == 0 { " key-round" } }
                title=(UntrustedText(&key.name)) { (UntrustedText(&key.name)) }
            " "
        }
    }
}

pub fn render_keys_or_title(keys: &[RunStyle], title: &str) -> Markup {
    if keys.is_empty() {
        html! { (UntrustedText(title)) }
    } else {
        render_keys(keys)
    }
}

pub fn headline_css_class(headline: &Headline) -> &'static str {
    if headline.text.chars().count() > MAX_HEADLINE_CHARS { "answer is-long" } else { "answer" }
}

pub fn reason_css_class(headline: &Headline) -> &'static str {
    if headline.reason.chars().count() > MAX_REASON_CHARS { "outcome is-long" } else { "outcome" }
}

pub fn render_headline_text(headline: &Headline) -> Markup {
    match headline.failure() {
        Some(rest) => html! { span.wrong { (Headline::FAILED) } (UntrustedText(rest)) },
        None => html! { (UntrustedText(&headline.text)) },
    }
}

/// The label of the button for the caveats. `None` if there are none.
pub fn caveats_label(caveats: &Caveats) -> Option<String> {
    let first = capitalize(caveats.causes().next()?.title());
    Some(match caveats.causes().count() - 1 {
        0 => first,
        more => format!("{first}; {more} more"),
    })
}

pub fn render_caveat(cause: Cause, line: &str) -> Markup {
    html! { strong { (capitalize(cause.title())) } p { (UntrustedText(line)) } }
}
