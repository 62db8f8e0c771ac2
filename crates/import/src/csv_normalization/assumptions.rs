//! Tells the user what was assumed about a re-saved table.

use super::CsvStyle;
use crate::csv_cells::strip_thousands_separators;
use crate::draft::RunDraft;
use crate::overrides::ValueInterpretation;

impl CsvStyle {
    /// Tells the user what was assumed about the table, and offers the alternatives.
    pub(crate) fn add_assumptions_to_draft(&self, draft: &mut RunDraft) {
        for warning in self.warnings() {
            draft.warn(warning);
        }
        if let Some(separator) = self.assumed_decimal_separator() {
            draft.alternatives.extend(separator.alternatives());
        }
    }

    /// Warnings about the table.
    fn warnings(&self) -> Vec<String> {
        let mut all = Vec::new();
        if self.has_title {
            all.push(format!("Lines above the table were left out: {}.", self.lines_before_header));
        }
        if let Some(number) = &self.number_format.ambiguous_number {
            let whole = strip_thousands_separators(number)
                .filter(|_| !self.number_format.integer_columns_have_fractions);
            let read =
                whole.or_else(|| self.number_format.normalize_number(number)).unwrap_or_default();
            all.push(format!(
                "“{number}” was read as {read}: no other number of the file shows what its \
                 separator means."
            ));
        }
        all
    }

    /// The decimal separator that was assumed for an ambiguous number.
    fn assumed_decimal_separator(&self) -> Option<ValueInterpretation> {
        let comma = ValueInterpretation::DecimalComma(self.number_format.decimal_comma);
        self.number_format.ambiguous_number.as_ref().map(|_| comma)
    }
}
