//! Starts the browsers of a run, loads fwit's page, and compares their clocks.

use futures_util::future::{join_all, try_join_all};
use fwit_report::run::merge::ClockOffset;
use serde_json::Value;

use crate::driver::Driver;
use crate::error::DriveError;
use crate::session::{PATIENCE, Session, Trouble, Wanted};
use crate::settings::{Place, Settings};

/// Waits for the page, and returns what is wrong with it.
const READY: &str = "const until = Date.now() + 50000;
    while (!document.documentElement.dataset.fwit) {
        const said = document.querySelector('[role=alert]')?.innerText;
        if (said || Date.now() > until) return said || 'this is no page of fwit.';
        await new Promise((later) => setTimeout(later, 50));
    }
    return typeof fwit.live === 'function' ? null : `it is fwit ${fwit.version}, which is too old.`;";

/// A browser that is ready to run its part.
#[derive(Debug)]
pub(crate) struct Browser {
    /// `browser 1`.
    pub(crate) name: String,
    pub(crate) session: Session,
    pub(crate) clock: ClockOffset,
}

/// All browsers, and the drivers that run them.
#[derive(Debug)]
pub(crate) struct Fleet {
    pub(crate) browsers: Vec<Browser>,
    /// Dropped after the browsers.
    _drivers: Vec<Driver>,
}

impl Fleet {
    /// Starts the browsers, loads the page in each, and compares their clocks.
    pub(crate) async fn open(settings: &Settings) -> Result<Fleet, DriveError> {
        let Servers { drivers, urls, wanted } = Servers::from_settings(settings)?;
        let each = urls.iter().cycle().take(settings.browsers as usize);
        let opened = join_all(each.map(|url| Session::open(url, &wanted))).await;
        let count = opened.len();
        let (mut sessions, mut refused) = (Vec::new(), None);
        for (number, session) in opened.into_iter().enumerate() {
            match session {
                Ok(session) => sessions.push(session),
                Err(why) => refused = refused.or(Some((number + 1, why))),
            }
        }
        if let Some((number, why)) = refused {
            join_all(sessions.into_iter().map(Session::close)).await;
            let which = if count > 1 { format!(" {number} of {count}") } else { String::new() };
            let server = urls.first().map(|url| without_password(url)).unwrap_or_default();
            let advice = if wanted.local { wanted.advice() } else { String::new() };
            return Err(DriveError::NoBrowser { server, which, why: why + &advice });
        }
        let ready = try_join_all((1..).zip(&sessions).map(|(number, session)| async move {
            let name = format!("browser {number}");
            match prepare(session, &settings.page).await {
                Ok(clock) => Ok((name, clock)),
                Err(trouble) => {
                    let (page, why) = (settings.page.clone(), trouble.words());
                    Err(DriveError::Page { page, browser: name, why })
                }
            }
        }));
        match ready.await {
            Ok(ready) => {
                let browser = |((name, clock), session)| Browser { name, session, clock };
                let browsers = ready.into_iter().zip(sessions).map(browser).collect();
                Ok(Fleet { browsers, _drivers: drivers })
            }
            Err(error) => {
                join_all(sessions.into_iter().map(Session::close)).await;
                Err(error)
            }
        }
    }

    /// Closes all browsers, and ends their drivers.
    pub(crate) async fn close(self) {
        join_all(self.browsers.into_iter().map(|browser| browser.session.close())).await;
    }
}

async fn prepare(session: &Session, page: &str) -> Result<ClockOffset, Trouble> {
    // Opens the list of runs: the form would search for nodes.
    let quiet = if page.contains('#') { page.to_string() } else { format!("{page}#/runs") };
    session.load(&quiet).await?;
    match session.ask(READY, Value::Null, PATIENCE).await? {
        Value::Null => session.clock().await,
        why => Err(Trouble::Silent(why.as_str().unwrap_or_default().to_string())),
    }
}

/// The WebDriver servers, and the browser to request from them.
#[derive(Debug)]
struct Servers {
    /// Drivers that were started on this machine.
    drivers: Vec<Driver>,
    /// Addresses of the servers. The browsers are distributed over them.
    urls: Vec<String>,
    wanted: Wanted,
}

impl Servers {
    fn from_settings(settings: &Settings) -> Result<Servers, DriveError> {
        match &settings.place {
            Place::Here { driver, browser } => {
                let names: &'static [&'static str] = if settings.firefox {
                    &["geckodriver"]
                } else {
                    &["chromedriver", "geckodriver"]
                };
                let program = driver.clone().or_else(|| Driver::find(names));
                let program = program.ok_or(DriveError::NoDriver(names))?;
                let name = program.file_name().map(|name| name.to_string_lossy().into_owned());
                let wanted = Wanted {
                    firefox: settings.firefox || name.is_some_and(|name| name.contains("gecko")),
                    program: browser.as_ref().map(|path| path.display().to_string()),
                    local: true,
                };
                // geckodriver supports one browser at a time.
                let count = if wanted.firefox { settings.browsers } else { 1 };
                let drivers =
                    (0..count).map(|_| Driver::start(&program)).collect::<Result<Vec<_>, _>>()?;
                let urls = drivers.iter().map(Driver::url).collect();
                Ok(Servers { drivers, urls, wanted })
            }
            Place::Server(url) => {
                if !url.starts_with("http://") {
                    return Err(DriveError::Server(without_password(url)));
                }
                // Commands are resolved relative to this URL: without the final slash, the last
                // part of its path would be lost.
                let url = format!("{}/", url.trim_end_matches('/'));
                let wanted = Wanted { firefox: settings.firefox, program: None, local: false };
                Ok(Servers { drivers: Vec::new(), urls: vec![url], wanted })
            }
        }
    }
}

/// An address without user name and password.
fn without_password(url: &str) -> String {
    match (url.split_once("://"), url.rsplit_once('@')) {
        (Some((scheme, _)), Some((_, host))) => format!("{scheme}://{host}"),
        _ => url.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn passwords_are_not_told() {
        assert_eq!(without_password("http://me:secret@grid:4444/"), "http://grid:4444/");
        assert_eq!(without_password("http://grid:4444"), "http://grid:4444");
    }

    #[test]
    fn a_server_that_cannot_be_asked_is_refused() {
        let settings = Settings {
            place: Place::Server("https://me:secret@grid".into()),
            ..Settings::of_page("http://127.0.0.1:1/")
        };
        let message = Servers::from_settings(&settings).unwrap_err().to_string();
        assert!(message.starts_with("https://grid is no address"), "{message}");
    }
}
