//! Logs of the client library, on standard error between the progress bars.

use custos_terminal::logging;

use crate::{args::GlobalArgs, progress::Progress};

pub(crate) fn start(arguments: &GlobalArgs, progress: &Progress) {
    let filter = match (arguments.quiet, arguments.verbose) {
        (true, _) => "error",
        (false, 0) => logging::USUAL,
        (false, 1) => "warn,custos=debug",
        (false, _) => "debug",
    };
    let progress = progress.clone();
    logging::start(filter, move |event| progress.suspend(|| logging::to_stderr(event)));
}
