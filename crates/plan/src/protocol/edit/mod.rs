//! The edits of a protocol's file that the importer and the form share.

mod credentials;
mod keys;
mod login;
mod names;

pub use self::keys::{
    item_id_in_path, known_key_selection, link_item_operations, make_key_provider,
    take_key_from_response, unused_pool_name, update_key_selection, use_pool,
};
pub use self::login::{set_login, use_operation_as_login};
pub use self::names::unique_operation_name;
pub use super::id_syntax::is_literal_id;
pub use super::path_parts::strip_query;
pub use super::request_fields::edit_body_fields;
pub use super::request_verbs::removes_item;
