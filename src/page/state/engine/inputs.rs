//! What the user supplies to a plan in this tab. It is kept in memory only.

use std::collections::BTreeMap;

use fwit_page_forms::credentials::{SingleUser, accepts_single_user};
use fwit_plan::data::{MAX_DATA_FILE_BYTES, SuppliedCookies, SuppliedFile, SuppliedInputs};
use fwit_plan::plan::{DataFileEntry, Plan, PlanDraft};
use fwit_request_import::USERS_FILE;

use crate::browser::files::InputFile;

const MAX_DATA_FILE_MIB: u64 = MAX_DATA_FILE_BYTES / (1024 * 1024);

struct PickedFile {
    sha256: String,
    file: SuppliedFile,
}

/// It lasts as long as the page, so that a user's runs have the same data.
struct Salt(String);

impl Default for Salt {
    fn default() -> Salt {
        Salt(String::from_iter([(); 3].map(|()| format!("{:x}", js_sys::Math::random().to_bits()))))
    }
}

#[derive(Default)]
pub struct UserInputs {
    /// Files picked in the form, by name.
    picked: BTreeMap<String, PickedFile>,
    /// Files that a script has passed for its next start.
    from_script: Vec<SuppliedFile>,
    confirmed_origins: Vec<String>,
    pasted_cookies: Option<SuppliedCookies>,
    pub user: SingleUser,
    salt: Salt,
}

impl UserInputs {
    /// A plan gets a picked file only if it has that file's hash, so a stranger's plan never gets
    /// one.
    fn picked_file(&self, name: &str, entry: &DataFileEntry) -> Option<&SuppliedFile> {
        self.picked
            .get(name)
            .filter(|picked| picked.sha256 == entry.sha256)
            .map(|picked| &picked.file)
    }

    pub fn has_file(&self, name: &str, entry: &DataFileEntry) -> bool {
        self.picked_file(name, entry).is_some()
    }

    /// What the user has to supply before a start, as a sentence.
    pub fn describe_missing_file(&self, draft: &PlanDraft) -> Option<String> {
        let has_user = self.user.to_data_file(std::slice::from_ref(draft), "").is_some();
        let describe = |name: &str| match draft.file().data.get(name) {
            Some(entry) if self.has_file(name, entry) => None,
            _ if accepts_single_user(draft, name) => (!has_user)
                .then(|| "Enter a user and a password, or choose a file of users.".into()),
            _ => Some(format!("Choose the data file “{name}” first.")),
        };
        draft.resolve_protocol()?.data_file_names().into_iter().find_map(describe)
    }

    pub fn is_confirmed(&self, origin: &str) -> bool {
        self.confirmed_origins.iter().any(|confirmed| confirmed == origin)
    }

    pub(super) fn add_picked_file(&mut self, file: SuppliedFile, entry: &DataFileEntry) {
        self.picked.insert(file.name.clone(), PickedFile { sha256: entry.sha256.clone(), file });
    }

    pub fn set_script_files(&mut self, files: Vec<SuppliedFile>) {
        self.from_script = files;
    }

    pub fn pasted_cookies(&self) -> Option<&SuppliedCookies> {
        self.pasted_cookies.as_ref()
    }

    pub fn set_pasted_cookies(&mut self, cookies: Option<SuppliedCookies>) {
        self.pasted_cookies = cookies;
    }

    /// Records that the user allows logins at these origins.
    pub fn confirm_origins(&mut self, origins: &[String]) {
        self.confirmed_origins.extend_from_slice(origins);
    }

    /// The inputs for one start of a plan, or of an experiment's variants. A script's files are used
    /// only once.
    pub(super) fn take_for(&mut self, plans: &[&Plan]) -> SuppliedInputs {
        let Some(plan) = plans.first() else { return SuppliedInputs::default() };
        let mut files = std::mem::take(&mut self.from_script);
        if files.is_empty() {
            let picked = plan.data.iter().filter_map(|(name, entry)| self.picked_file(name, entry));
            files.extend(picked.cloned());
        }
        let drafts = Vec::from_iter(plans.iter().copied().map(PlanDraft::from_plan));
        if accepts_single_user(&drafts[0], USERS_FILE)
            && files.iter().all(|file| file.name != USERS_FILE)
        {
            files.extend(self.user.to_data_file(&drafts, &self.salt.0));
        }
        SuppliedInputs {
            files,
            confirmed_origins: self.confirmed_origins.clone(),
            cookies: self.pasted_cookies.clone().filter(|cookies| cookies.are_for(&plan.cluster)),
            ..SuppliedInputs::default()
        }
    }
}

/// Reads a data file into memory.
pub async fn read_data_file(name: &str, file: &InputFile) -> Result<SuppliedFile, String> {
    let bytes = match file.size > MAX_DATA_FILE_BYTES {
        true => Err(format!("It is larger than {MAX_DATA_FILE_MIB} MiB: use a part of it.")),
        false => file.read_bytes().await,
    };
    let bytes = bytes.map_err(|error| {
        format!("The data file “{name}” ({}) can't be used. {error}", file.name)
    })?;
    Ok(SuppliedFile { name: name.into(), file_name: file.name.clone(), bytes })
}
