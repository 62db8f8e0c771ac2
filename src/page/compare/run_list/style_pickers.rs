//! Lets the user choose how a compared run is drawn.

use fwit_chart::color::ColorName;
use fwit_chart::legend_symbol;
use fwit_chart::readout::LegendSymbol;
use fwit_view_model::comparison::compared_runs::{
    COLOR_NAMES, MAX_COMPARED_RUNS, RunStyle, line_style_label,
};
use leptos::prelude::*;

use super::RunRow;

struct SymbolOption {
    svg: String,
    label: String,
}

pub(super) fn render_style_pickers(row: RunRow) -> impl IntoView {
    let RunRow { position, run_style, .. } = row;
    let color_option = |index: usize| {
        let svg =
            legend_symbol::render_symbol_svg(LegendSymbol::Patch, ColorName::for_series(index));
        SymbolOption { svg, label: COLOR_NAMES[index].to_string() }
    };
    let line_option = |index: usize| {
        let style = RunStyle { line_style: index, ..RunStyle::default_for_index(index) };
        let svg = legend_symbol::render_symbol_svg(style.legend_symbol(), ColorName::Text);
        SymbolOption { svg, label: line_style_label(index) }
    };
    view! {
        <div class="side-looks">
            <SymbolPicker
                legend="Colour"
                name=format!("color-{position}")
                options=(0..MAX_COMPARED_RUNS).map(color_option).collect()
                chosen=Signal::derive(move || run_style.with(|style| style.color))
                on_choice=Callback::new(move |index| row.update_style(&|style| style.color = index))
            />
            <SymbolPicker
                legend="Line"
                name=format!("line-{position}")
                options=(0..MAX_COMPARED_RUNS).map(line_option).collect()
                chosen=Signal::derive(move || run_style.with(|style| style.line_style))
                on_choice=Callback::new(move |index| row.update_style(&|style| style.line_style = index))
            />
        </div>
    }
}

/// A radio group of colour or line symbols.
#[component]
fn SymbolPicker(
    legend: &'static str,
    name: String,
    options: Vec<SymbolOption>,
    chosen: Signal<usize>,
    on_choice: Callback<usize>,
) -> impl IntoView {
    let option = |(n, SymbolOption { svg, label: description }): (usize, SymbolOption)| {
        let title = description.clone();
        view! {
            <label title=title>
                <input
                    type="radio"
                    name=name.clone()
                    aria-label=description
                    prop:checked=move || chosen.get() == n
                    on:change=move |_| on_choice.run(n)
                />
                <span aria-hidden="true" inner_html=svg></span>
            </label>
        }
    };
    view! {
        <fieldset class="signs">
            <legend>{legend}</legend>
            {options.into_iter().enumerate().map(option).collect_view()}
        </fieldset>
    }
}
