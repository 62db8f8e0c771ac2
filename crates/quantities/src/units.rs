//! Durations and numbers, as values and as display text.

mod micros;
mod numbers;
mod text;

pub use micros::{Micros, format_planned_duration};
pub use numbers::{
    append_integer, format_three_significant_digits, format_with_digit_groups, parse_decimal,
};
pub use text::capitalize;
