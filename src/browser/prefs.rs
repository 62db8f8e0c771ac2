//! Small settings that survive a reload (localStorage), and per-tab values (sessionStorage). If
//! storage is unavailable (private mode, blocked cookies), they are lost on reload.

const KEY_PREFIX: &str = "fwit.";

fn local_storage() -> Option<web_sys::Storage> {
    web_sys::window()?.local_storage().ok().flatten()
}

/// Returns a setting.
pub fn get_preference(name: &str) -> Option<String> {
    local_storage()?.get_item(&format!("{KEY_PREFIX}{name}")).ok().flatten()
}

/// Saves a setting, or deletes it if `value` is `None`.
pub fn set_preference(name: &str, value: Option<&str>) {
    let Some(storage) = local_storage() else { return };
    let name = format!("{KEY_PREFIX}{name}");
    // Ignore a full or blocked storage: these settings are only a convenience.
    let _ = match value {
        Some(value) => storage.set_item(&name, value),
        None => storage.remove_item(&name),
    };
}

fn session_storage() -> Option<web_sys::Storage> {
    web_sys::window()?.session_storage().ok().flatten()
}

/// Returns a value from this tab's session storage.
pub fn get_session_value(name: &str) -> Option<String> {
    session_storage()?.get_item(&format!("{KEY_PREFIX}{name}")).ok().flatten()
}

/// Saves a value in this tab's session storage. It survives a reload.
pub fn set_session_value(name: &str, value: &str) {
    if let Some(storage) = session_storage() {
        // Errors are ignored, as in `set_preference`.
        let _ = storage.set_item(&format!("{KEY_PREFIX}{name}"), value);
    }
}
