//! Accessibility checks with axe-core, which finds, for example, text with too little contrast,
//! fields without a name, and elements that can't be reached by keyboard. Because of its licence
//! (MPL-2.0), axe-core is downloaded and never part of fwit.

use std::fs;

use anyhow::{Context as _, Result};
use serde_json::json;

use crate::{Browser, ColorScheme, npm};

const AXE_PACKAGE: &str = "axe-core@4.14.1";

/// The rule sets to check: WCAG 2.2 up to level AA, and best practices.
const RULE_TAGS: [&str; 6] =
    ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"];

/// Returns a description of each violation, with its location. The page is scrolled to the top
/// first, since fixed bars would otherwise cover whatever an earlier state had scrolled below them.
/// Most rows of long tables are hidden: they are alike, and axe-core's time grows with the number
/// of visible elements.
const AUDIT_SCRIPT: &str = "
    scrollTo({ top: 0, behavior: 'instant' });
    const options = { runOnly: { type: 'tag', values: args[0] }, resultTypes: ['violations'] };
    const few = document.head.appendChild(document.createElement('style'));
    few.textContent = 'tbody tr:nth-child(n+5) { display: none }';
    const { violations } = await axe.run(document, options);
    few.remove();
    return violations.map(({ id, impact, help, nodes }) => ({ impact, text: `${id} (${impact}, ${help}), ${nodes.length} times: `
        + nodes.slice(0, 4).map(({ target, html, any }) =>
            `${target.join(' ')} ${html.slice(0, 160)} ${any[0]?.message ?? ''}`).join('; ') }));";

/// Runs accessibility audits with axe-core.
#[derive(Debug)]
pub struct AxeAuditor {
    script: String,
}

/// A colour scheme, and a window width in pixels.
pub type PageLayout = (ColorScheme, u32);

/// The layouts to check. The first two have both schemes and both widths.
pub const AUDITED_LAYOUTS: [PageLayout; 4] = [
    (ColorScheme::Light, 1280),
    (ColorScheme::Dark, 400),
    (ColorScheme::Dark, 1280),
    (ColorScheme::Light, 400),
];

impl AxeAuditor {
    /// Installs axe-core from npm. Returns `None`, and prints a message, if npm is missing; the
    /// tests that need it can then be skipped.
    ///
    /// # Errors
    /// When npm is missing in CI, or axe-core cannot be installed.
    pub fn install() -> Result<Option<Self>> {
        let Some(folder) = npm::install_package(AXE_PACKAGE)? else { return Ok(None) };
        let file = folder.join("axe.min.js");
        let script =
            fs::read_to_string(&file).with_context(|| format!("cannot read {}", file.display()))?;
        Ok(Some(Self { script }))
    }

    /// Audits the page in its current state. Returns violations with the impact "serious" or
    /// "critical", and prints the others.
    pub fn find_serious_violations(&self, browser: &Browser) -> Result<Vec<String>> {
        if browser.eval("return !window.axe;", &[])? == json!(true) {
            browser.eval(&self.script, &[])?;
        }
        let found = browser.eval(AUDIT_SCRIPT, &[json!(RULE_TAGS)])?;
        let mut violations = Vec::new();
        for finding in found.as_array().into_iter().flatten() {
            let text = finding["text"].as_str().unwrap_or_default().to_owned();
            if matches!(finding["impact"].as_str(), Some("serious" | "critical")) {
                violations.push(text);
            } else {
                println!("  {text}");
            }
        }
        Ok(violations)
    }

    /// Runs [`AxeAuditor::find_serious_violations`] in each layout, and checks that the page fits
    /// into the window. Afterwards the page is wide and light.
    ///
    /// # Errors
    /// As [`AxeAuditor::find_serious_violations`], or when the browser can't be resized.
    pub fn find_serious_violations_across_layouts(
        &self,
        browser: &Browser,
        layouts: &[PageLayout],
    ) -> Result<Vec<String>> {
        let mut violations = Vec::new();
        for &(scheme, width) in layouts {
            browser.set_color_scheme(scheme)?;
            browser.resize_viewport(width, 800)?;
            let found = self.find_serious_violations(browser)?;
            let layout = format!("{}, {width} px", scheme.name());
            violations.extend(found.into_iter().map(|text| format!("{layout}: {text}")));
            let overflow = "return document.documentElement.scrollWidth - innerWidth;";
            let overflow = browser.eval(overflow, &[])?.as_f64().unwrap_or_default();
            if overflow > 0.0 {
                violations
                    .push(format!("{layout}: the page is {overflow} px wider than the window"));
            }
        }
        browser.set_color_scheme(ColorScheme::Light)?;
        browser.resize_viewport(1280, 800)?;
        Ok(violations)
    }
}
