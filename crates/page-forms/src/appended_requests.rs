//! Adds the requests of an import or a plan to those of the form, which stay as they are.

use std::collections::BTreeSet;

use fwit_plan::protocol::edit::{unique_operation_name, update_key_selection};
use fwit_plan::protocol::file::{ProtocolFile, StepSpec};

use crate::named_values::{list_value_names, rename_value};
use crate::request_list::RequestList;
use crate::row_id::RequestRole;

/// `uses_key` is whether the list's own requests send an API key.
pub(crate) fn append_requests(
    list: &mut RequestList,
    mut added: RequestList,
    uses_key: bool,
) -> Result<(), String> {
    if list.is_in_order() != added.is_in_order() {
        let unordered = if added.is_in_order() { &mut *list } else { &mut added };
        unordered.set_in_order(true);
    }
    push_down_shared_fields(&mut added.file, &list.file);
    adopt_authentication(&mut list.file, &mut added.file, uses_key)?;
    leave_out_known_setups(&mut list.file, &mut added.file);
    make_names_unique(list, &mut added)?;
    for role in RequestRole::ALL {
        if let (Some(own), Some(more)) =
            (role.steps_mut(&mut list.file), role.steps_mut(&mut added.file))
        {
            own.append(more);
        }
    }
    list.file.cookies = list.file.cookies.max(added.file.cookies);
    for spec in &added.file.operations {
        list.weights.insert(spec.name.clone(), added.weight_of(&spec.name));
        list.file.operations.push(spec.clone());
        let index = list.file.operations.len() - 1;
        update_key_selection(&mut list.file, index);
    }
    if let Some(flow) = list.last_sent_flow() {
        let sent = added.file.flows.iter().filter(|(name, _)| added.has_weight(name));
        list.file.flows.entry(flow).or_default().extend(sent.flat_map(|(_, steps)| steps.clone()));
    }
    Ok(())
}

/// The headers and rules of all added requests must not reach the others.
fn push_down_shared_fields(added: &mut ProtocolFile, own: &ProtocolFile) {
    added.headers.retain(|name, value| own.headers.get(name) != Some(value));
    fwit_plan::protocol::copy_shared_headers_to_login(added);
    let steps = [
        &mut added.setup,
        &mut added.client_setup,
        &mut added.client_teardown,
        &mut added.teardown,
    ];
    let steps =
        steps.into_iter().flatten().map(|step| (&mut step.request, &mut step.response_rules));
    let operations =
        added.operations.iter_mut().map(|spec| (&mut spec.request, &mut spec.response_rules));
    for (request, rules) in operations.chain(steps) {
        request.headers =
            added.headers.clone().into_iter().chain(request.headers.clone()).collect();
        rules.extend(added.response_rules.clone());
    }
}

fn adopt_authentication(
    own: &mut ProtocolFile,
    added: &mut ProtocolFile,
    uses_key: bool,
) -> Result<(), String> {
    let Some(auth) = added.auth.take() else {
        own.login = own.login.take().or(added.login.take());
        return Ok(());
    };
    // A copied command has an outdated token where the test sends the one that it captures.
    let mut headers = own.operations.iter().flat_map(|spec| &spec.request.headers);
    if let Some((name, value)) = headers.rfind(|(name, _)| name.eq_ignore_ascii_case(&auth.header))
    {
        for spec in &mut added.operations {
            spec.request.headers.entry(name.clone()).or_insert_with(|| value.clone());
        }
        return Ok(());
    }
    let login_of = |file: &ProtocolFile| file.login.as_ref().map(|login| login.request.label());
    let is_same = own.auth.as_ref().is_some_and(|own| {
        own.header.eq_ignore_ascii_case(&auth.header) && own.basic == auth.basic
    }) && (added.login.is_none() || login_of(added) == login_of(own));
    if !uses_key && own.login.is_none() {
        own.auth = Some(auth);
        own.login = added.login.take();
    } else if !is_same {
        return Err("These requests authenticate in another way than the test, which has only one key. Remove their credentials, or choose “New test”.".into());
    }
    Ok(())
}

/// A second recording begins with the same login. Its steps get their values from the first.
fn leave_out_known_setups(own: &mut ProtocolFile, added: &mut ProtocolFile) {
    for role in RequestRole::ALL {
        let (Some(known), Some(more)) = (role.steps_mut(own), role.steps_mut(added)) else {
            continue;
        };
        more.retain(|step| {
            let is_same = |other: &&mut StepSpec| {
                other.request.label() == step.request.label()
                    && other.request.body == step.request.body
            };
            let Some(same) = known.iter_mut().find(is_same) else { return true };
            same.capture = step.capture.clone().into_iter().chain(same.capture.clone()).collect();
            false
        });
    }
}

fn make_names_unique(own: &RequestList, added: &mut RequestList) -> Result<(), String> {
    let own_names = own.names();
    let mut taken = &own_names | &added.names();
    for spec in added.file.operations.clone().iter().filter(|spec| own_names.contains(&spec.name)) {
        added.rename_operation(
            &spec.name,
            &unique_operation_name(&spec.name, &spec.request, &mut taken),
        );
    }

    let (own_values, added_values) = (list_value_names(&own.file), list_value_names(&added.file));
    let taken = &own_values | &added_values;
    for name in own_values.intersection(&added_values) {
        rename_value(&mut added.file, name, &numbered_name(name, &taken))
            .ok_or("These requests can't be read.")?;
    }

    let pools_of = |list: &RequestList| {
        BTreeSet::from_iter(
            list.file
                .operations
                .iter()
                .filter(|spec| spec.has_named_pool())
                .map(|spec| spec.pool.clone()),
        )
    };
    let own_pools = pools_of(own);
    let taken = &own_pools | &pools_of(added);
    for spec in added.file.operations.iter_mut().filter(|spec| own_pools.contains(&spec.pool)) {
        spec.pool = numbered_name(&spec.pool, &taken);
    }
    Ok(())
}

fn numbered_name(name: &str, taken: &BTreeSet<String>) -> String {
    (2..u32::MAX)
        .map(|number| format!("{name}_{number}"))
        .find(|name| !taken.contains(name))
        .unwrap_or_default()
}
