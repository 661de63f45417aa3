//! Logs of the client library, on standard error between the progress bars.

use std::io::{self, Write};

use tracing_subscriber::{EnvFilter, fmt::MakeWriter};

use crate::{args::GlobalArgs, printable, progress::Progress};

/// Environment variable with a log filter, the same as that of `custosd`.
const LOG_ENV: &str = "CUSTOS_LOG";

/// Starts logging. [`LOG_ENV`] takes precedence over `-q` and `-v`.
pub(crate) fn start(arguments: &GlobalArgs, progress: &Progress) {
    let by_arguments = match (arguments.quiet, arguments.verbose) {
        (true, _) => "error",
        (false, 0) => "warn,custos_station=info",
        (false, 1) => "warn,custos=debug",
        (false, _) => "debug",
    };
    let filter = EnvFilter::try_from_env(LOG_ENV).unwrap_or_else(|_| EnvFilter::new(by_arguments));
    tracing_subscriber::fmt()
        .with_env_filter(filter)
        // Colours could not be told from the escape sequences in a logged value.
        .with_ansi(false)
        .with_writer(BetweenBars(progress.clone()))
        .init();
}

struct BetweenBars(Progress);

/// Collects an event and writes it as a whole.
struct EventWriter {
    progress: Progress,
    event: Vec<u8>,
}

impl<'a> MakeWriter<'a> for BetweenBars {
    type Writer = EventWriter;

    fn make_writer(&'a self) -> EventWriter {
        EventWriter { progress: self.0.clone(), event: Vec::new() }
    }
}

impl Write for EventWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.event.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Drop for EventWriter {
    fn drop(&mut self) {
        let event = printable::message(&String::from_utf8_lossy(&self.event));
        self.progress.suspend(|| {
            // A closed standard error is not reported anywhere.
            let _closed = io::stderr().lock().write_all(event.as_bytes());
        });
    }
}
