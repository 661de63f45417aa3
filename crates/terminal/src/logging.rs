//! The logs of the libraries.

use std::{
    io::{self, Write},
    sync::Arc,
};

use custos_core::text::printable;
use tracing_subscriber::EnvFilter;

/// Environment variable with a log filter, the same as that of `custosd`.
const LOG_ENV: &str = "CUSTOS_LOG";
/// The filter without `-q` and `-v`.
pub const USUAL: &str = "warn,custos_station=info";

/// Gives each event to `write`. `CUSTOS_LOG` takes precedence over `filter`.
pub fn start(filter: &str, write: impl Fn(&str) + Send + Sync + 'static) {
    let write = Arc::new(write);
    tracing_subscriber::fmt()
        .with_env_filter(
            EnvFilter::try_from_env(LOG_ENV).unwrap_or_else(|_| EnvFilter::new(filter)),
        )
        // Colours could not be told from the escape sequences in a logged value.
        .with_ansi(false)
        .with_writer(move || EventWriter { write: write.clone(), event: Vec::new() })
        .init();
}

/// Writes text to standard error. If that is closed, it is not reported anywhere.
pub fn to_stderr(text: &str) {
    let _closed = io::stderr().lock().write_all(text.as_bytes());
}

/// Collects an event and writes it as a whole.
struct EventWriter {
    write: Arc<dyn Fn(&str)>,
    event: Vec<u8>,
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
        (self.write)(&printable::message(&String::from_utf8_lossy(&self.event)));
    }
}
