//! The trend view: charts and a table of how metrics change from run to run. It uses only the
//! library's cards, so no run is opened.

use fwit_analysis::judgement::Conclusion;
use fwit_analysis::judgement::series::JudgedStep;
use fwit_view_model::comparison::headline::describe_step;
use fwit_view_model::document::trend::{trend_document, trend_headline};
use leptos::prelude::*;

use super::blocks::memo_without_eq;
use super::chart::ChartOrPlaceholder;
use super::components::{SimulatedBadge, StatisticalMethodLink};
use super::share::ShareButton;
use super::state::{CurrentRoute, RunLibrary, navigate_to};
use crate::browser::environment::{format_local_date_time, local_epoch_seconds};
use fwit_quantities::units::format_three_significant_digits;
use fwit_view_model::library::LibraryCard;
use fwit_view_model::library::search::LibraryQuery;
use fwit_view_model::library::trend::{LocalTime, RunTrend, TrendRun};
use fwit_view_model::number_format::{format_ms, format_percent};
use fwit_view_model::page::route::{Route, TrendQuery};
use fwit_view_model::statistical_methods::SECTIONS;

/// The trend of the runs that the URL lists, or that its search query finds.
#[component]
pub fn TrendView() -> impl IntoView {
    let (route, library) = (expect_context::<CurrentRoute>(), expect_context::<RunLibrary>());
    let trend_query = Memo::new(move |_| route.trend_query());
    let trend = Memo::new(move |_| {
        let trend_query = trend_query.get();
        let search = LibraryQuery::parse(&trend_query.search);
        let is_included = |card: &&LibraryCard| match trend_query.ids.as_slice() {
            [] => search.matches(card),
            ids => ids.contains(&card.id),
        };
        let moment = |text: &str| LocalTime {
            text: format_local_date_time(text),
            seconds: local_epoch_seconds(text),
        };
        library.cards.with(|cards| {
            let cards: Vec<&LibraryCard> = cards.iter().flatten().filter(is_included).collect();
            RunTrend::from_cards(&cards, trend_query.by_time, moment)
        })
    });
    let document = memo_without_eq(move || trend.with(trend_document));
    let is_loaded = Memo::new(move |_| library.cards.with(Option::is_some));
    let count = Memo::new(move |_| trend.with(|trend| trend.runs.len()));
    view! {
        <article class="trend">
            <div class="view-head view-head-row">
                <div>
                    <h1>"Trend"</h1>
                    {move || trend_query.with(describe_search).map(|text| view! { <p class="lead">{text}</p> })}
                </div>
                <div class="row acts">
                    <RunSpacingSwitch trend_query />
                    <ShareButton document name="trend" is_primary=true />
                </div>
            </div>
            <Show when=move || is_loaded.get() fallback=|| view! { <p class="busy">"Reading the library…"</p> }>
                <Show when=move || { count.get() > 0 } fallback=|| view! { <EmptyTrendMessage /> }>
                    <p class="answer">{move || trend.with(trend_headline)}</p>
                    <TrendCharts trend />
                    <TrendTable trend />
                </Show>
            </Show>
        </article>
    }
}

/// Describes the search query, if the runs were found by one.
fn describe_search(trend_query: &TrendQuery) -> Option<String> {
    (trend_query.ids.is_empty() && !trend_query.search.is_empty())
        .then(|| format!("All runs that “{}” finds, also those to come.", trend_query.search))
}

/// Selects whether the runs are spaced evenly, or by their start times.
#[component]
fn RunSpacingSwitch(trend_query: Memo<TrendQuery>) -> impl IntoView {
    let route = expect_context::<CurrentRoute>();
    let choice = move |by_time: bool, label: &'static str| {
        view! {
            <label>
                <input
                    type="radio"
                    name="spread"
                    prop:checked=move || trend_query.with(|trend_query| trend_query.by_time == by_time)
                    on:change=move |_| {
                        route.replace_route(Route::Trend(TrendQuery { by_time, ..trend_query.get_untracked() }));
                    }
                />
                <span>{label}</span>
            </label>
        }
    };
    view! {
        <fieldset class="switch">
            <legend class="visually-hidden">"Spacing of runs"</legend>
            {choice(false, "evenly")}
            {choice(true, "by time")}
        </fieldset>
    }
}

#[component]
fn EmptyTrendMessage() -> impl IntoView {
    view! {
        <section class="empty">
            <h2>"No runs to show"</h2>
            <p>"This browser has none of these runs. Choose some in the list, or give them a tag."</p>
            <p>
                <a class="button button-main" href="#/runs">"See your runs"</a>
            </p>
        </section>
    }
}

#[component]
fn TrendCharts(trend: Memo<RunTrend>) -> impl IntoView {
    let (cursor, time_range) = (RwSignal::new(None), RwSignal::new(None));
    // Reset the cursor and zoom, because another spacing changes the axis.
    Effect::new(move |_| {
        trend.track();
        cursor.set(None);
        time_range.set(None);
    });
    let open = Callback::new(move |run: usize| {
        let id = trend.with_untracked(|trend| trend.runs.get(run).map(|run| run.card.id.clone()));
        if let Some(id) = id {
            navigate_to(&Route::Result(id));
        }
    });
    let summary = move || {
        trend
            .with(RunTrend::summary_sentences)
            .into_iter()
            .map(|text| view! { <p>{text}</p> })
            .collect_view()
    };
    view! {
        <section class="panel">
            <h2>"From run to run"</h2>
            {summary}
            {move || trend.with(render_steps)}
            <p class="hint">
                "A click on a point opens its run, and so does Enter. Vertical bars are 95 % \
                 confidence intervals."
                <StatisticalMethodLink method=SECTIONS />
            </p>
            <div class="charts">
                <ChartOrPlaceholder
                    make=move || trend.with(RunTrend::throughput_chart).map_err(|e| e.to_string())
                    cursor=Some(cursor)
                    time_range=Some(time_range)
                    on_pick=Some(open)
                />
                <ChartOrPlaceholder
                    make=move || trend.with(RunTrend::latency_chart).map_err(|e| e.to_string())
                    cursor=Some(cursor)
                    time_range=Some(time_range)
                    on_pick=Some(open)
                />
                <ChartOrPlaceholder
                    make=move || trend.with(RunTrend::error_share_chart).map_err(|e| e.to_string())
                    cursor=Some(cursor)
                    time_range=Some(time_range)
                    on_pick=Some(open)
                />
            </div>
        </section>
    }
}

/// One line for each run at which metrics stepped to a new level, the latest first.
fn render_steps(trend: &RunTrend) -> impl IntoView + use<> {
    let line = |step: &JudgedStep| {
        let (before, after) = (trend.runs.get(step.run_before)?, trend.runs.get(step.run_after)?);
        let href =
            Route::Compare(vec![before.card.id.clone(), after.card.id.clone()].into()).to_string();
        let (class, verdict) = match step.conclusion() {
            conclusion if conclusion.has_cost() => ("badge badge-bad", "worse"),
            Conclusion::Changed { .. } => ("badge badge-good", "better"),
            _ => ("badge", "not comparable"),
        };
        Some(view! {
            <li>
                <span class=class>{verdict}</span>
                {format!(" {} ", describe_step(step, &after.label(), trend.steps.last() == Some(step)))}
                <a href=href>"Compare before and after"</a>
            </li>
        })
    };
    view! { <ul class="trend-steps">{trend.steps.iter().rev().filter_map(line).collect_view()}</ul> }
}

/// The table of the runs, the latest first.
#[component]
fn TrendTable(trend: Memo<RunTrend>) -> impl IntoView {
    let rows = move || {
        trend.with(|trend| {
            let previous = std::iter::once(None).chain(trend.runs.iter().map(Some));
            let rows: Vec<_> = trend.runs.iter().zip(previous).map(render_trend_row).collect();
            rows.into_iter().rev().collect_view()
        })
    };
    view! {
        <section class="panel">
            <h2>"Runs"</h2>
            <div class="table-scroll" tabindex="0" role="region" aria-label="Runs of the trend">
                <table class="table table-trend">
                    <thead>
                        <tr>
                            <th scope="col">"run"</th>
                            <th scope="col" class="number">"per second"</th>
                            <th scope="col" class="number">"p50" <small>"ms"</small></th>
                            <th scope="col" class="number">"p95" <small>"ms"</small></th>
                            <th scope="col" class="number">"p99" <small>"ms"</small></th>
                            <th scope="col" class="number">"errors"</th>
                            <th scope="col">"plan"</th>
                            <th scope="col">
                                <span class="visually-hidden">"with the run before"</span>
                            </th>
                        </tr>
                    </thead>
                    <tbody>{rows}</tbody>
                </table>
            </div>
        </section>
    }
}

fn render_trend_row((run, previous): (&TrendRun, Option<&TrendRun>)) -> impl IntoView + use<> {
    let card = &run.card;
    let latency = |us: Option<u64>| us.map_or_else(|| "–".to_string(), |us| format_ms(us as f64));
    let compare = previous.map(|previous| {
        let ids = vec![previous.card.id.clone(), card.id.clone()];
        view! {
            <a href=Route::Compare(ids.into()).to_string() title="Side by side with the run before">
                "compare"
            </a>
        }
    });
    view! {
        <tr>
            <th scope="row" class="name">
                <a href=Route::Result(card.id.clone()).to_string() title=card.name.clone()>
                    {card.name.clone()}
                </a>
                <small>
                    {run.start_time.text.clone()} " "
                    {card.simulated.then(|| view! { <SimulatedBadge /> })}
                </small>
            </th>
            <td class="number">{format_three_significant_digits(card.rate_per_s)}</td>
            <td class="number">{latency(card.p50_us)}</td>
            <td class="number">{latency(card.p95_us)}</td>
            <td class="number">{latency(card.p99_us)}</td>
            <td class="number">{format_percent(card.error_share)}</td>
            <td class="wrap" title=run.plan_changes.join("\n")>{run.plan_letter.clone()} " " {run.summarize_plan_changes()}</td>
            <td>{compare}</td>
        </tr>
    }
}
