//! A page as the origin of native tasks.

use std::rc::Rc;

use anyhow::Result;
use fwit_native_transport::transport::NativeTransport;
use fwit_plan::data::SuppliedCookies;
use fwit_plan::plan::Plan;
use fwit_worker_protocol::FromWorker;

use super::credentials::EngineCredentials;
use crate::checkpoint::CheckpointFile;
use crate::native_host::{Frontend, NativeHost};

struct PageFrontend<S> {
    credentials: Rc<EngineCredentials>,
    cookies: Option<SuppliedCookies>,
    send: S,
}

impl<S: Fn(FromWorker)> Frontend for PageFrontend<S> {
    fn is_page(&self) -> bool {
        true
    }

    fn connect(
        &self,
        plans: &mut [&mut Plan],
        api_key: &mut Option<String>,
    ) -> Result<Vec<NativeTransport>> {
        self.credentials.connect(plans, api_key, self.cookies.as_ref())
    }

    fn receive(&self, message: FromWorker) {
        (self.send)(message);
    }
}

pub fn host_for_page(
    credentials: Rc<EngineCredentials>,
    cookies: Option<SuppliedCookies>,
    checkpoint: CheckpointFile,
    send: impl Fn(FromWorker) + 'static,
) -> NativeHost<'static> {
    NativeHost::new(credentials.clock(), checkpoint, PageFrontend { credentials, cookies, send })
}
