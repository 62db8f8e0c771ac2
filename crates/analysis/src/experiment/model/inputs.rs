//! Loads the data files of an experiment's variants.

use fwit_plan::data::{RunInputs, SuppliedInputs};

use super::Experiment;

impl Experiment {
    /// Reads the data files of all variants, and records them in the base plan.
    ///
    /// # Errors
    /// As for [`RunInputs::load`].
    pub fn load_inputs(&mut self, supplied: SuppliedInputs) -> Result<RunInputs, String> {
        let protocols: Vec<_> =
            self.variants.iter().map(|variant| &*variant.plan.cluster.protocol).collect();
        let inputs = RunInputs::load(&protocols, supplied)?;
        // An entry would make a variant invalid whose protocol does not use the file.
        if let Some(first) =
            protocols.first().filter(|first| protocols.iter().all(|other| other == *first))
        {
            inputs.describe_files(first, &mut self.file.base.data);
        }
        Ok(inputs)
    }
}
