//! What the headline of grouped runs claims, and its wording.

use fwit_analysis::run::like_for_like::OutcomeShift;
use fwit_quantities::ratio::{format_ratio_range, format_ratio_short};
use fwit_quantities::units::capitalize;
use fwit_stats::repeats::MIN_REPEATS_FOR_INTERVAL;

use super::metrics::MetricKind;
use super::table::{GroupChange, GroupTable};
use crate::number_format::{format_count_with_noun, format_percent};
use fwit_analysis::grouping::Grouping;

const MAX_SENTENCES: usize = 3;
/// A row is the example for a single operation's change only if that is much the largest.
const OPERATION_WEIGHT: f64 = 0.25;
const MAX_LISTED: usize = 3;
const HIGH_ERROR_SHARE: f64 = 0.01;
/// A change or a throughput of at least this share of the largest one counts as similar to it.
const SIMILAR_SHARE: f64 = 0.9;

/// The most serious comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum FindingKind {
    OtherResponses,
    Slower,
    Faster,
    NotComparable,
    /// There are too few repeats for a test.
    Untested,
    NoDifference,
}

/// How a group differs from the baseline in some rows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    pub kind: FindingKind,
    pub group: usize,
    pub rows: Vec<usize>,
}

pub fn list_findings(table: &GroupTable) -> Vec<Finding> {
    let mut findings = Vec::<Finding>::new();
    for group in 1..table.grouping.names.len() {
        for row in 0..table.cells.len() {
            for kind in table.classify(row, group) {
                match findings.iter_mut().find(|known| (known.kind, known.group) == (kind, group)) {
                    Some(known) => known.rows.push(row),
                    None => findings.push(Finding { kind, group, rows: vec![row] }),
                }
            }
        }
    }
    findings.sort_by_key(|finding| finding.kind);
    findings
}

pub fn groups_headline(table: &GroupTable) -> String {
    let findings = list_findings(table);
    let (equal, mut different): (Vec<_>, Vec<_>) =
        findings.iter().partition(|finding| finding.kind == FindingKind::NoDifference);
    // A trade-off begins with its larger side.
    let is_trade_off = matches!(different[..], [a, b] if a.group == b.group && (a.kind, b.kind) == (FindingKind::Slower, FindingKind::Faster));
    let size = |finding: &Finding| {
        finding
            .rows
            .iter()
            .flat_map(|row| table.evidence(*row, finding.group, finding.kind))
            .map(|(_, change)| change.ratio.ln().abs())
            .fold(0.0, f64::max)
    };
    if is_trade_off && size(different[1]) > size(different[0]) {
        different.reverse();
    }
    let mut sentences =
        Vec::from_iter(table.describe_high_errors().filter(|_| {
            findings.iter().all(|finding| finding.kind != FindingKind::OtherResponses)
        }));
    sentences.extend(
        different.iter().take(MAX_SENTENCES).enumerate().filter_map(|(index, finding)| {
            table.describe_finding(finding, is_trade_off && index > 0)
        }),
    );
    let names = &table.grouping.names;
    sentences.extend(match (different.as_slice(), equal.is_empty()) {
        ([], true) if names.len() == 1 => {
            Some(table.describe_curve().unwrap_or("There are no values to compare".into()))
        }
        ([], true) => Some(format!(
            "No row has both {} and another group, so nothing is compared. If the rows are repeats, choose that under Repeats (--repeats)",
            names.first().map_or("", String::as_str)
        )),
        ([], false) => Some(table.describe_no_difference()),
        _ if different.len() > MAX_SENTENCES => Some(format!(
            "The table has {}",
            format_count_with_noun((different.len() - MAX_SENTENCES) as u64, "more finding")
        )),
        (_, true) => None,
        ([only], _) if names.len() == 2 && table.starts_at_first_row(only) => {
            let first = &table.grouping.rows[only.rows[0]].label;
            Some(format!("No difference was found below {}", if only.rows.len() > 1 { first } else { "that" }))
        }
        _ => Some("No other difference was found".into()),
    });
    sentences.extend(table.describe_incomplete_rows().filter(|_| !findings.is_empty()));
    sentences.extend(table.suggest_repeats().filter(|_| !findings.is_empty()));
    sentences.join(". ") + "."
}

fn list_briefly(items: &[&str]) -> String {
    match items {
        [first @ .., last] if (1..MAX_LISTED).contains(&first.len()) => {
            format!("{} and {last}", first.join(", "))
        }
        [only] => (*only).into(),
        _ => format!("the {} groups", items.len()),
    }
}

impl GroupTable<'_> {
    fn changes(&self, row: usize, group: usize) -> impl Iterator<Item = (usize, &GroupChange)> {
        self.cells[row][group]
            .metrics
            .iter()
            .enumerate()
            .filter_map(|(metric, value)| Some((metric, value.change.as_ref()?)))
    }

    /// The significant changes in one direction.
    fn evidence(
        &self,
        row: usize,
        group: usize,
        kind: FindingKind,
    ) -> impl Iterator<Item = (usize, &GroupChange)> {
        self.changes(row, group).filter(move |(metric, change)| {
            change.significant
                && kind
                    == if (change.ratio > 1.0) == self.metrics[*metric].is_latency() {
                        FindingKind::Slower
                    } else {
                        FindingKind::Faster
                    }
        })
    }

    fn rests_only_on(
        &self,
        finding: &Finding,
        row: usize,
        is_kind: fn(&MetricKind) -> bool,
    ) -> bool {
        let mut evidence = self.evidence(row, finding.group, finding.kind).peekable();
        evidence.peek().is_some() && evidence.all(|(metric, _)| is_kind(&self.metrics[metric].kind))
    }

    pub fn concerns_only_tail(&self, finding: &Finding) -> bool {
        finding
            .rows
            .iter()
            .all(|row| self.rests_only_on(finding, *row, |kind| *kind == MetricKind::TailLatency))
    }

    fn classify(&self, row: usize, group: usize) -> Vec<FindingKind> {
        let (runs, cell) = (&self.grouping.rows[row].runs, &self.cells[row][group]);
        let mut kinds = Vec::from_iter(
            [FindingKind::Slower, FindingKind::Faster]
                .into_iter()
                .filter(|kind| self.evidence(row, group, *kind).next().is_some()),
        );
        kinds.extend(cell.work_difference.shifts.first().map(|_| FindingKind::OtherResponses));
        if kinds.is_empty() && !runs[0].is_empty() && !runs[group].is_empty() {
            kinds.push(match self.changes(row, group).next() {
                Some((_, change))
                    if change.comparable
                        && !cell.metrics.iter().any(|value| value.is_lower_bound) =>
                {
                    if change.p.is_some() {
                        FindingKind::NoDifference
                    } else {
                        FindingKind::Untested
                    }
                }
                _ => FindingKind::NotComparable,
            });
        }
        kinds
    }

    /// Whether “from N on” is proven: the finding holds in all higher rows, and the confidence
    /// intervals of all lower rows exclude its first change.
    fn starts_at_first_row(&self, Finding { kind, group, rows }: &Finding) -> bool {
        let (all, first) = (&self.grouping.rows, rows[0]);
        let is_excluded_below = |(metric, change): (usize, &GroupChange)| {
            (0..first).all(|row| {
                let interval = self.cells[row][*group].metrics[metric]
                    .change
                    .as_ref()
                    .filter(|lower| lower.comparable)
                    .and_then(|lower| lower.interval);
                interval.is_some_and(|[low, high]| {
                    if change.ratio > 1.0 { high < change.ratio } else { low > change.ratio }
                })
            })
        };
        first > 0
            && first + rows.len() == all.len()
            && all.iter().all(|row| row.position.is_some() && row.facet.is_empty())
            && self.evidence(first, *group, *kind).next().is_some_and(is_excluded_below)
    }

    fn describe_rows(&self, finding: &Finding) -> String {
        let (all, rows) = (&self.grouping.rows, &finding.rows);
        let (first, labels) =
            (&all[rows[0]], Vec::from_iter(rows.iter().map(|row| all[*row].label.as_str())));
        let is_whole_facet =
            (0..all.len()).all(|row| rows.contains(&row) == (all[row].facet == first.facet));
        match rows.len() {
            _ if all.len() == 1 => String::new(),
            count if count == all.len() => " throughout".into(),
            _ if self.starts_at_first_row(finding) => format!(" from {} on", first.label),
            _ if is_whole_facet => format!(" with {}", first.facet),
            count if count == 1 || count <= MAX_LISTED && first.facet.is_empty() => {
                // Only the last number of clients needs its unit.
                let is_clients = self.grouping.across.as_deref() == Some("clients");
                let numbers = Vec::from_iter(
                    rows[..count - 1]
                        .iter()
                        .filter(|_| is_clients)
                        .map_while(|row| Some(all[*row].position?.to_string())),
                );
                let short = numbers
                    .iter()
                    .map(String::as_str)
                    .chain(labels[numbers.len()..].iter().copied());
                format!(" at {}", list_briefly(&Vec::from_iter(short)))
            }
            count => format!(" in {count} of {} rows", all.len()),
        }
    }

    /// `p50 12.0 → 19.0 ms (+58 %)`, `throughput −35 %`.
    fn describe_change(&self, row: usize, group: usize, index: usize) -> String {
        let (metric, [before, after]) =
            (&self.metrics[index], [0, group].map(|group| &self.cells[row][group].metrics[index]));
        let (name, mark) =
            (&metric.name, if before.is_approximate || after.is_approximate { "≈" } else { "" });
        let [a, b] =
            [before, after].map(|value| if value.is_lower_bound { "at least " } else { "" });
        let values = format!(
            "{a}{} → {b}{}",
            before.typical.map_or("unknown".into(), |value| metric.format_number(value)),
            after.typical.map_or("unknown".into(), |value| metric.format_value(value))
        );
        match &after.change {
            Some(change) if metric.kind == MetricKind::Throughput => {
                format!("{name} {mark}{}", format_ratio_short(change.ratio))
            }
            Some(change) => format!("{name} {values} ({mark}{})", format_ratio_short(change.ratio)),
            None => format!("{name} {values}"),
        }
    }

    /// The broadest latencies of these, the throughput, and an operation that changed far more.
    fn describe_changes(&self, row: usize, group: usize, mut metrics: Vec<usize>) -> String {
        let first = metrics.iter().copied().find(|metric| self.metrics[*metric].is_latency());
        let size = |metric: usize| {
            self.cells[row][group].metrics[metric]
                .change
                .as_ref()
                .map_or(0.0, |change| change.ratio.ln().abs())
        };
        let operations =
            metrics.iter().copied().filter(|metric| self.metrics[*metric].operation().is_some());
        let outstanding = operations
            .max_by(|a, b| size(*a).total_cmp(&size(*b)))
            .filter(|metric| first.is_some_and(|first| size(*metric) > 2.0 * size(first)));
        metrics.retain(|metric| {
            [first, outstanding].contains(&Some(*metric))
                || !matches!(
                    self.metrics[*metric].kind,
                    MetricKind::TailLatency | MetricKind::LatencyOfOperation(_)
                )
        });
        Vec::from_iter(metrics.into_iter().map(|metric| self.describe_change(row, group, metric)))
            .join(", ")
    }

    fn describe_finding(&self, finding: &Finding, is_other_side: bool) -> Option<String> {
        let (Finding { kind, group, rows }, names) = (finding, &self.grouping.names);
        let (name, baseline, scope) = (
            if self.grouping.by == "sticky" {
                capitalize(&names[*group])
            } else {
                names[*group].clone()
            },
            &names[0],
            self.describe_rows(finding),
        );
        let shift_in = |row: usize| self.cells[row][*group].work_difference.shifts.first();
        let shown = |row: usize| {
            if *kind == FindingKind::Untested {
                Vec::from_iter(self.changes(row, *group))
            } else {
                self.evidence(row, *group, *kind).collect()
            }
        };
        let size = |row: &usize| match kind {
            FindingKind::OtherResponses => shift_in(*row).map_or(0.0, OutcomeShift::rise),
            _ => shown(*row).first().map_or(0.0, |(metric, change)| {
                change.ratio.ln().abs()
                    * if self.metrics[*metric].operation().is_some() {
                        OPERATION_WEIGHT
                    } else {
                        1.0
                    }
            }),
        };
        let row = rows.iter().copied().max_by(|a, b| size(a).total_cmp(&size(b)))?;
        let is_even = rows.iter().all(|other| size(other) >= SIMILAR_SHARE * size(&row));
        let most = match (rows.len(), is_even) {
            (1, _) => String::new(),
            (_, true) => format!(", for example at {}", self.grouping.rows[row].label),
            (_, false) => format!(", most at {}", self.grouping.rows[row].label),
        };
        let changes = self.describe_changes(
            row,
            *group,
            shown(row).into_iter().map(|(metric, _)| metric).collect(),
        );
        let work = &self.cells[row][*group].work_difference;
        Some(match kind {
            FindingKind::OtherResponses => {
                let shift = shift_in(row)?;
                let alike = rows.iter().copied().filter(|other| {
                    shift_in(*other).is_some_and(|other| {
                        other.class == shift.class && other.rise() * shift.rise() > 0.0
                    })
                });
                let (alike, [before, after]) = (
                    Finding { rows: alike.collect(), ..*finding },
                    shift.shares.map(format_percent),
                );
                let at = if alike.rows.len() > 1 {
                    format!(" at {}", self.grouping.rows[row].label)
                } else {
                    String::new()
                };
                format!(
                    "{name} has {} {}{}: {before} → {after}{}{at}",
                    if shift.rise() > 0.0 { "more" } else { "fewer" },
                    shift.class.label(),
                    self.describe_rows(&alike),
                    shift.op.as_ref().map(|op| format!(" in “{op}”")).unwrap_or_default()
                )
            }
            FindingKind::Slower | FindingKind::Faster => {
                let verbs = if self.is_of_capacities() {
                    ["sustains more", "sustains less"]
                } else if self.concerns_only_tail(finding) {
                    ["has a lower tail latency", "has a higher tail latency"]
                } else if rows.iter().all(|row| {
                    self.rests_only_on(finding, *row, |kind| *kind == MetricKind::Throughput)
                }) {
                    ["has a higher throughput", "has a lower throughput"]
                } else if is_other_side
                    && list_findings(self).iter().any(|other| self.concerns_only_tail(other))
                {
                    ["is otherwise faster", "is otherwise slower"]
                } else {
                    ["is faster", "is slower"]
                };
                let verb = verbs[usize::from(*kind == FindingKind::Slower)];
                // The main table shows no proven change in such rows.
                let narrow = Vec::from_iter(rows.iter().filter(|other| {
                    **other != row
                        && self.rests_only_on(finding, **other, |kind| {
                            matches!(kind, MetricKind::LatencyOfOperation(_))
                        })
                }));
                let limit = match narrow[..] {
                    [] => String::new(),
                    [only] => format!(
                        " (at {} only for some operations)",
                        self.grouping.rows[*only].label
                    ),
                    _ => format!(" (in {} rows only for some operations)", narrow.len()),
                };
                format!(
                    "{}{scope}{limit}{most}: {changes}{}",
                    if is_other_side {
                        format!("But it {verb}")
                    } else {
                        format!("{name} {verb} than {baseline}")
                    },
                    if work.mix_differs { ", with another mix of operations" } else { "" }
                )
            }
            FindingKind::Untested => format!(
                "{name} against {baseline}{}: {changes}, unconfirmed with fewer than {MIN_REPEATS_FOR_INTERVAL} repeats",
                match (rows.len(), is_even) {
                    (1, _) => scope,
                    (_, true) => most,
                    _ => format!(" differs most at {}", self.grouping.rows[row].label),
                }
            ),
            _ => format!(
                "{name} is not comparable with {baseline}{scope}: {}",
                match self.changes(row, *group).next() {
                    Some(_) if self.is_of_capacities() => "the limits differ".into(),
                    _ if let Some(limit) = work.browser_limit => limit.description().into(),
                    _ if work.mix_differs => "the mix of operations differs".into(),
                    _ if work.latencies_include_failures =>
                        "the latencies include failed requests".into(),
                    _ => self.describe_change(
                        row,
                        *group,
                        self.cells[row][*group]
                            .metrics
                            .iter()
                            .position(|value| value.is_lower_bound)
                            .unwrap_or_default()
                    ),
                }
            ),
        })
    }

    /// Also says how large a difference the noise could hide.
    fn describe_no_difference(&self) -> String {
        let names = list_briefly(&Vec::from_iter(self.grouping.names.iter().map(String::as_str)));
        let intervals = self
            .cells
            .iter()
            .flatten()
            .flat_map(|cell| cell.metrics.iter().zip(&self.metrics))
            .filter(|(_, metric)| {
                metric.operation().is_none() && metric.kind != MetricKind::TailLatency
            });
        let (low, high) = intervals
            .filter_map(|(value, _)| value.change.as_ref()?.interval)
            .fold((1.0_f64, 1.0_f64), |(low, high), [a, b]| (low.min(a), high.max(b)));
        let values = if self.is_of_capacities() && self.cells.len() == 1 {
            format!(": {}", self.describe_change(0, 1, 0))
        } else {
            String::new()
        };
        format!(
            "No difference was found between {names}{values}. The noise could hide changes from {}",
            format_ratio_range(low, high)
        )
    }

    fn describe_incomplete_rows(&self) -> Option<String> {
        let Grouping { names, rows, .. } = self.grouping;
        let gaps = Vec::from_iter(rows.iter().flat_map(|row| {
            row.runs
                .iter()
                .zip(names)
                .filter(|(runs, _)| runs.is_empty())
                .map(move |(_, name)| (name, &row.label))
        }));
        match gaps[..] {
            [] => None,
            [(name, label)] => Some(format!("There is no run of {name} at {label}")),
            _ => Some(format!("{} cells have no run", gaps.len())),
        }
    }

    /// For single runs whose rows are named by bare numbers.
    fn suggest_repeats(&self) -> Option<String> {
        let Grouping { across, rows, .. } = self.grouping;
        let name = self.grouping.repeats_options().find(|name| Some(*name) == across.as_ref())?;
        rows.iter()
            .all(|row| {
                row.label.parse::<u32>().is_ok() && row.runs.iter().all(|runs| runs.len() < 2)
            })
            .then(|| {
                format!("If the rows are repeats, choose that under Repeats (--repeats {name})")
            })
    }

    fn describe_high_errors(&self) -> Option<String> {
        let shares = self.cells.iter().zip(&self.grouping.rows).flat_map(|(cells, row)| {
            cells.iter().filter_map(move |cell| Some((cell.error_share?, row)))
        });
        let (share, row) = shares
            .max_by(|a, b| a.0.total_cmp(&b.0))
            .filter(|(share, _)| *share > HIGH_ERROR_SHARE)?;
        Some(format!(
            "Up to {} of the requests failed{}{}",
            format_percent(share),
            if row.label.is_empty() { "" } else { " at " },
            row.label
        ))
    }

    /// For a single group: its highest throughput or capacity, and its latency at both ends of that
    /// curve.
    fn describe_curve(&self) -> Option<String> {
        let (rate, rows) =
            (self.metrics.iter().position(|metric| !metric.is_latency())?, &self.grouping.rows);
        let known = |metric: usize| {
            (0..rows.len())
                .filter_map(move |row| Some((row, self.cells[row][0].metrics[metric].typical?)))
        };
        let at = |metric: usize, (row, value): (usize, f64)| {
            format!(
                "{}{}{}{}",
                if self.cells[row][0].metrics[metric].is_lower_bound { "at least " } else { "" },
                self.metrics[metric].format_value(value),
                if rows.len() > 1 { " at " } else { "" },
                rows[row].label
            )
        };
        let peak = known(rate).max_by(|a, b| a.1.total_cmp(&b.1))?;
        let mut text = format!(
            "The {} {} was {}",
            if rows.len() > 1 { "highest" } else { "typical" },
            self.metrics[rate].name,
            at(rate, peak)
        );
        let mut latencies =
            known(0).filter(|(row, _)| rate > 0 && rows[*row].facet == rows[peak.0].facet);
        let ends = Vec::from_iter(
            [latencies.next(), latencies.next_back()].into_iter().flatten().map(|end| at(0, end)),
        );
        if !ends.is_empty() {
            text += &format!("; {} was {}", self.metrics[0].name, ends.join(" and "));
        }
        let curve = Vec::from_iter(known(rate).filter(|(row, _)| {
            rows[*row].position.is_some() && rows[*row].facet == rows[peak.0].facet
        }));
        let is_near_peak = |value: f64| value >= SIMILAR_SHARE * peak.1;
        let knee = curve.iter().find(|(row, value)| *row < peak.0 && is_near_peak(*value));
        let fall = curve.last().filter(|(_, value)| !is_near_peak(*value));
        let shape = Vec::from_iter(
            [("was already", knee), ("fell to", fall)]
                .into_iter()
                .filter_map(|(verb, point)| Some(format!("{verb} {}", at(rate, *point?)))),
        );
        if !shape.is_empty() {
            text += &format!(". The {} {}", self.metrics[rate].name, shape.join(", and "));
        }
        Some(text)
    }
}
