//! What keeps a page from an address, and what the user can do about it.

use fwit_plan::plan::BaseUrl;
use fwit_view_model::number_format::join_some_with_and;

use super::BrowserPermissionState;
use super::address_space::IpAddressSpace;

/// What stands between a page and a less public address space.
#[derive(Clone, Copy)]
pub(super) enum Obstacle {
    /// Only a secure context may ask for the permission.
    InsecurePage,
    PermissionDenied,
    PermissionPrompt,
}

impl Obstacle {
    pub fn find(
        page_space: IpAddressSpace,
        is_secure_context: bool,
        permission: Option<BrowserPermissionState>,
    ) -> Option<Obstacle> {
        if !is_secure_context {
            return (page_space != IpAddressSpace::Local).then_some(Obstacle::InsecurePage);
        }
        match permission? {
            BrowserPermissionState::Denied => Some(Obstacle::PermissionDenied),
            BrowserPermissionState::Prompt => Some(Obstacle::PermissionPrompt),
            BrowserPermissionState::Granted => None,
        }
    }

    pub fn describe(self, space: IpAddressSpace, addresses: &[&BaseUrl]) -> String {
        let target = format!("{} ({})", space.label(), list_addresses(addresses));
        match self {
            Obstacle::InsecurePage => format!(
                "If this page is on the internet, Chromium blocks it from reaching {target}, \
                 because it uses http. Then open it over https or from this machine."
            ),
            Obstacle::PermissionDenied => format!(
                "This browser does not let this page reach {target}. Allow it with the icon \
                 beside the address, then reload."
            ),
            Obstacle::PermissionPrompt => format!(
                "The browser will ask whether this page may reach {target}. It asks before the \
                 load starts, so your choice does not affect the results."
            ),
        }
    }
}

pub(super) fn describe_mixed_content(addresses: &[&BaseUrl], example: &BaseUrl) -> String {
    format!(
        "This page uses https, so the browser blocks its load to http addresses: {}. Run `fwit \
         gateway --node n1={example}` on your machine, and use the page that it serves. Or give \
         the nodes https addresses.",
        list_addresses(addresses)
    )
}

fn list_addresses(addresses: &[&BaseUrl]) -> String {
    const MAX_LISTED: usize = 4;
    join_some_with_and(&Vec::from_iter(addresses.iter().map(ToString::to_string)), MAX_LISTED)
}
