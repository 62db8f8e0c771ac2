//! Finds out which of the form's addresses the browser lets this page access.

use std::pin::pin;

use futures_util::future::{join_all, select};
use fwit_page_forms::reachability::{
    BrowserPermissionState, IpAddressSpace, ReachabilityReport, predict_browser_reachability,
    safari_loopback_warning,
};
use fwit_plan::plan::{BaseUrl, PlanDraft};
use gloo_timers::future::TimeoutFuture;

use crate::browser::{fetch, location, permissions};
use crate::page::state::NoticeQueue;

/// How long an unresponsive node may delay the start.
const PERMISSION_PROBE_TIMEOUT_MS: u32 = 30_000;

/// The browser's permissions for access to this machine and to the local network.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct NetworkPermissions {
    loopback: Option<BrowserPermissionState>,
    local: Option<BrowserPermissionState>,
}

pub(super) async fn query_network_permissions() -> NetworkPermissions {
    let state_of = async |space: IpAddressSpace| {
        permissions::first_supported_permission_state(space.browser_permission_names())
            .await
            .map(|state| BrowserPermissionState::from_browser_state(&state))
    };
    NetworkPermissions {
        loopback: state_of(IpAddressSpace::Loopback).await,
        local: state_of(IpAddressSpace::Local).await,
    }
}

pub(super) fn evaluate_reachability(
    draft: &PlanDraft,
    permissions: NetworkPermissions,
) -> ReachabilityReport {
    let Ok(page) = BaseUrl::parse(&location::page_origin()) else {
        return ReachabilityReport::default();
    };
    if draft.is_simulated() || draft.native.is_some() {
        return ReachabilityReport::default();
    }
    let addresses = draft.nodes.iter().flat_map(|node| {
        std::iter::once(node.url.as_str()).chain(node.extra_addresses.split_whitespace())
    });
    let addresses: Vec<BaseUrl> = addresses.filter_map(|a| BaseUrl::parse(a).ok()).collect();
    let mut report =
        predict_browser_reachability(&page, location::is_secure_context(), &addresses, |space| {
            match space {
                IpAddressSpace::Loopback => permissions.loopback,
                IpAddressSpace::Local => permissions.local,
                IpAddressSpace::Public => None,
            }
        });
    let user_agent = crate::browser::environment::user_agent();
    report.notes.extend(safari_loopback_warning(&page, &addresses, &user_agent));
    report
}

/// Triggers the browser's permission prompt if necessary, and waits for the user's decision. If the
/// browser blocks the nodes, shows a notice and returns `false`.
pub async fn ensure_network_access(draft: &PlanDraft, notices: NoticeQueue) -> bool {
    let evaluate = |permissions| evaluate_reachability(draft, permissions);
    if evaluate(ALL_PERMISSIONS_PROMPT) == ReachabilityReport::default() {
        return true;
    }
    let mut access = evaluate(query_network_permissions().await);
    if !access.probe_before_start.is_empty() {
        notices
            .show_success("Asking the nodes once. The browser may need your permission for that.");
        let nodes: Vec<String> =
            access.probe_before_start.iter().map(ToString::to_string).collect();
        let all = join_all(nodes.iter().map(|node| fetch::is_reachable(node)));
        select(pin!(all), TimeoutFuture::new(PERMISSION_PROBE_TIMEOUT_MS)).await;
        access = evaluate(query_network_permissions().await);
    }
    let Some(reason) = access.blocked.into_iter().next() else { return true };
    notices.show_error(reason);
    false
}

/// Assumes that the browser would ask for each permission.
const ALL_PERMISSIONS_PROMPT: NetworkPermissions = NetworkPermissions {
    loopback: Some(BrowserPermissionState::Prompt),
    local: Some(BrowserPermissionState::Prompt),
};
