//! Words the warning about browsers that did not finish their parts.

use super::BrowserResult;

/// A warning to show before all numbers, if some browsers did not finish their parts.
pub fn incomplete_browsers_warning(browsers: &[BrowserResult]) -> Option<String> {
    let broken: Vec<&str> =
        browsers.iter().filter(|b| !b.is_complete()).map(|b| b.name.as_str()).collect();
    let first = broken.first()?;
    let more =
        if broken.len() > 1 { format!(" and {} more", broken.len() - 1) } else { String::new() };
    Some(format!(
        "{} of {} browsers disconnected or returned no result: {first}{more}. Rates are lower by \
         what is missing.",
        broken.len(),
        browsers.len()
    ))
}
