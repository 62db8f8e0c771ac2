//! Words the warnings about the cells of data files.

use super::RunInputs;
use super::decimal_comma::Doubt;
use super::table::UnclearNumber;

impl RunInputs {
    /// Warnings about cells that are not sent as their requests intend. They quote no cell.
    pub fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        for (name, file) in &self.files {
            let Some(table) = &file.table else { continue };
            warnings
                .extend(table.unclear_numbers().map(|cell| describe_unclear_number(name, &cell)));
        }
        warnings
    }
}

fn describe_unclear_number(file: &str, cell: &UnclearNumber<'_>) -> String {
    let UnclearNumber { column, line, doubt } = cell;
    let problem = match doubt {
        Doubt::SentAsString => "is empty or not clearly a number, so “typed” sends a string",
        Doubt::PointMaySeparateThousands => {
            "has a point before three digits, which “typed” sends as a decimal point, although \
             another column has decimal commas"
        }
    };
    format!(
        "In line {line} of the data file “{file}”, “{column}” {problem}. Write numbers like \
         1250.75, and null for no value."
    )
}
