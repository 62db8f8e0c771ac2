//! Turns requests into a protocol in which each distinct request is an operation of the mix.

mod client_ids;
mod collections;
mod distinct;
mod hard_coded_key;
mod identity;
mod missing_ids;
mod off_notes;
mod variable_links;

use std::collections::BTreeMap;

use fwit_plan::protocol::file::{CaptureSpec, ProtocolFile};

use self::client_ids::replace_client_chosen_ids;
use self::collections::connect_collections;
use self::distinct::Mix;
use self::hard_coded_key::find_hard_coded_item_key;
use self::missing_ids::{
    turn_off_dependent_operations, turn_off_unresolved_references, turn_off_unwritten_keys,
};
use self::off_notes::note_operations_that_are_off;
use self::variable_links::connect_operations;
use crate::auth::cookie_auth;
use crate::cookies::{self, PastedCookies};
use crate::credentials::ImportedCredentials;
use crate::failed_requests::note_failed_requests;
use crate::header_secrets::remove_header_secrets_elsewhere;
use crate::imported_protocol::{ImportedProtocol, no_request_error};
use crate::imported_request::{ImportedRequest, RequestsAndNotes, distinct_origins};
use crate::login_credentials::find_credentials;
use crate::notes::{NoteKind, Notes};
use crate::{existing_records, login, references, source_comparison};

pub(crate) fn build_protocol(
    title: &str,
    (mut requests, mut notes): RequestsAndNotes,
    pasted_cookies: PastedCookies,
) -> Result<ImportedProtocol, String> {
    let cookies = match pasted_cookies {
        PastedCookies::Kept => cookies::take_cookies(&mut requests),
        PastedCookies::LeftOut => None,
    };
    remove_header_secrets_elsewhere(&mut requests, &mut notes);
    let variables = Vec::from_iter(requests.iter().flat_map(|raw| raw.outputs.clone()));
    let login =
        requests.iter().position(|raw| raw.token.is_some()).map(|index| requests.remove(index));
    if requests.is_empty() {
        return Err(no_request_error(&notes));
    }
    let nodes = distinct_origins(&requests);
    let is_generated = requests.iter().any(|raw| raw.is_generated);
    note_failed_requests(&requests, &mut notes);

    let mix = Mix::from_requests(&requests, &mut notes);
    let auth = mix.auth_headers.into_most_common(&mut notes);
    let title = if title.trim().is_empty() { "My API" } else { title };
    let mut file = ProtocolFile { auth, ..ProtocolFile::new(title, mix.operations.clone()) };
    connect_operations(&mut file, mix.outputs, &mut notes);
    connect_ids(&mut file, &mix.id_places, is_generated, &mut notes);

    let credentials = match &login {
        Some(raw @ ImportedRequest { token: Some(token), .. }) => {
            login::add_login(&mut file, raw, token.clone(), &nodes, &mut notes);
            find_credentials(&file, raw)
        }
        _ if file.auth == Some(cookie_auth()) => cookies.clone(),
        _ => file.auth.as_ref().and_then(|auth| {
            let headers = Vec::from_iter(requests.iter().flat_map(|raw| raw.headers.clone()));
            ImportedCredentials::from_headers(&headers, auth)
        }),
    };

    existing_records::protect_existing_records(&mut file, is_generated, &mut notes);
    if is_generated {
        turn_off_unwritten_keys(&mut file);
    }
    references::create_referenced_records(&mut file, &mix.creates, &mut notes);
    turn_off_unresolved_references(&mut file, &variables, &mut notes);

    turn_off_dependent_operations(&mut file);
    note_operations_that_are_off(&file, &mut notes);
    source_comparison::note_different_credentials(&requests, &file, &mut notes);
    if !is_generated {
        source_comparison::note_changed_operations(
            &mix.operations,
            &mix.repeated,
            &file,
            &mut notes,
        );
    }
    let credentials = credentials.filter(|_| !is_generated);
    let cookies = cookies::cookies_beside_key(&file, cookies, &mut notes);
    Ok(ImportedProtocol { cookies, ..ImportedProtocol::new(file, nodes, notes, credentials) })
}

/// Makes the requests for single items use the IDs of the run's own creates.
fn connect_ids(
    file: &mut ProtocolFile,
    id_places: &BTreeMap<String, CaptureSpec>,
    is_generated: bool,
    notes: &mut Notes,
) {
    if !is_generated {
        replace_client_chosen_ids(file, notes);
    }
    // An API description shows where the ID is, so there is no need to guess.
    let guess = (!is_generated).then(|| CaptureSpec::Pointer("/id".into()));
    let id_place = |name: &str| id_places.get(name).or(guess.as_ref()).cloned();
    connect_collections(file, &id_place, notes);
    if let Some(key) = find_hard_coded_item_key(&file.operations) {
        let text = format!(
            "Each operation always uses the same key, such as “{key}”. Write ${{key}} in its place, so \
             that requests use different ones."
        );
        notes.push_front(NoteKind::AboutOperation, text);
    }
}
