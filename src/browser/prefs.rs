//! Small settings that survive a reload, in localStorage, and values of a single tab, in
//! sessionStorage. Without such storage (private mode, blocked cookies), they are lost on a reload.

const KEY_PREFIX: &str = "fwit.";

fn local_storage() -> Option<web_sys::Storage> {
    web_sys::window()?.local_storage().ok().flatten()
}

/// Returns a setting.
pub fn get_preference(name: &str) -> Option<String> {
    local_storage()?.get_item(&format!("{KEY_PREFIX}{name}")).ok().flatten()
}

/// Saves a setting, or deletes it.
pub fn set_preference(name: &str, value: Option<&str>) {
    let Some(storage) = local_storage() else { return };
    let name = format!("{KEY_PREFIX}{name}");
    // When the storage is full or forbidden, only a convenience is lost.
    let _ = match value {
        Some(value) => storage.set_item(&name, value),
        None => storage.remove_item(&name),
    };
}

fn session_storage() -> Option<web_sys::Storage> {
    web_sys::window()?.session_storage().ok().flatten()
}

/// Returns a value of this tab.
pub fn get_tab_value(name: &str) -> Option<String> {
    session_storage()?.get_item(&format!("{KEY_PREFIX}{name}")).ok().flatten()
}

/// Saves a value of this tab. It survives a reload.
pub fn set_tab_value(name: &str, value: &str) {
    if let Some(storage) = session_storage() {
        // As in `set`, only a convenience is lost.
        let _ = storage.set_item(&format!("{KEY_PREFIX}{name}"), value);
    }
}
