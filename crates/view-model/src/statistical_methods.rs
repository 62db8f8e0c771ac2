//! The statistical methods behind the results: each one's name, a one-sentence description, and its
//! section in docs/reference/statistics.md.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StatisticalMethod {
    /// Its section in docs/reference/statistics.md.
    pub anchor: &'static str,
    pub name: &'static str,
    /// What it does, in one sentence.
    pub description: &'static str,
}

impl StatisticalMethod {
    /// The URL of the method's section, relative to the page. The manual is built next to the page.
    pub fn docs_url(&self) -> String {
        format!("docs/statistics.html#{}", self.anchor)
    }

    pub fn tooltip_text(&self) -> String {
        format!("{}: {}", self.name, self.description)
    }
}

macro_rules! define_methods {
    ($($id:ident $anchor:literal $name:literal $words:literal)*) => {
        $(#[doc = $name]
        pub const $id: StatisticalMethod = StatisticalMethod { anchor: $anchor, name: $name, description: $words };)*
        /// All methods, in the order of their sections.
        pub const ALL: &[StatisticalMethod] = &[$($id),*];
    };
}

define_methods! {
    RANDOMIZATION "randomization-test" "Randomization test"
        "how often the pairs would differ this much if other orders had been drawn; the estimate \
         and confidence interval use the same statistic."
    WESTFALL_YOUNG "westfall-and-young" "Westfall and Young’s correction"
        "five metrics tested jointly, under the same orders, give no more false alarms than one: \
         5 %."
    E_VALUES "e-values" "E-values"
        "evidence that stays valid however often the results are checked; from 100 on with five \
         metrics and two variants."
    POWER "how-many-pairs" "How many pairs"
        "with as many, four of five experiments find a difference of the size that is named."
    TOST "equivalence-tost" "Equivalence test (TOST)"
        "no relevant difference is said only where one as large as the margin is ruled out, for all \
         metrics together at 5 %."
    CONTROL "a-a-control" "A-A control"
        "a run of the same setting shows how much results vary without a change."
    DRIFT "drift" "Mann-Kendall test"
        "whether a series rises or falls all along, with Theil and Sen’s slope."
    GROUPS "latency-groups" "Latency groups"
        "known labels first (eta squared), valley and dip test on requests, Cochran’s Q and exact \
         2- and 3-means on clients."
    SECTIONS "sections" "Batch means"
        "95 % confidence interval from the variation among six sections of the run: it covers the \
         noise within the runs, not what changed between them. None below 60 s."
    PERCENTILES "percentiles" "Percentiles"
        "HdrHistogram’s rule; shown in full with ten samples above."
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_method_has_a_docs_section() {
        let text = include_str!("../../../docs/reference/statistics.md");
        let anchors: Vec<String> = text
            .lines()
            .filter_map(|l| l.strip_prefix("## "))
            .map(|title| {
                let slug = title.to_ascii_lowercase().replace(' ', "-");
                slug.chars().filter(|c| c.is_ascii_alphanumeric() || *c == '-').collect()
            })
            .collect();
        for method in ALL {
            assert!(anchors.iter().any(|a| a == method.anchor), "{} has no section", method.anchor);
            assert!(
                method.description.ends_with('.')
                    && method.docs_url().ends_with(&format!("#{}", method.anchor))
            );
        }
    }
}
