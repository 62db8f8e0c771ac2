//! Decides what sends the load of `fwit ab`.

use anyhow::{Result, bail, ensure};
use fwit_plan::plan::Plan;
use fwit_plan::protocol::LoginCredentials;

use crate::faults::has_external_faults;
use crate::flags::AbFlags;
use crate::unavailable::missing_feature_error;

pub fn uses_browsers(flags: &AbFlags) -> bool {
    flags.browsers.browsers.is_some() || flags.browsers.webdriver.is_some()
}

/// Checks that the flags fit the sender of the load: browsers, this process, or the command of
/// `--load` if there is no plan.
pub fn check_load_can_be_sent(flags: &AbFlags, plan: Option<&Plan>) -> Result<()> {
    if uses_browsers(flags) {
        if !cfg!(feature = "webdriver") {
            let alternative = "Or leave out --browsers and --webdriver.";
            return Err(missing_feature_error(
                "support for runs in a browser",
                "webdriver",
                alternative,
            ));
        }
        let Some(plan) = plan else { bail!("--load sends the load itself: leave --browsers out") };
        ensure!(
            !has_external_faults(plan),
            "a page can't pause or kill a build: leave --browsers out"
        );
    }

    let is_native = plan.is_some() && !uses_browsers(flags);
    if is_native && flags.browsers.names_browser() {
        crate::terminal::print_stderr_line(
            "fwit sends the load itself. To send it from a browser, add --browsers 1.",
        );
    }
    if !is_native && let Some(flag) = flags.network.first_set_flag() {
        bail!("{flag} applies only to a load that fwit sends itself, not to --load or --browsers");
    }

    let needs_key = plan
        .and_then(|plan| plan.cluster.protocol.login_for_key(None))
        .is_some_and(|login| login.credentials() != LoginCredentials::None);
    ensure!(
        !needs_key || flags.browsers.key_env.is_some(),
        "the plan logs in: put its credentials in an environment variable, and add --key-env NAME"
    );
    Ok(())
}
