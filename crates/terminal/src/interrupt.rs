use std::io;

#[cfg(unix)]
use tokio::signal::unix::{SignalKind, signal};

/// A signal that ends the program.
#[derive(Debug, Clone, Copy)]
pub struct Signal {
    pub name: &'static str,
    /// 128 + its number, as shells report it.
    pub exit_code: u8,
}

const CTRL_C: Signal = Signal { name: "Ctrl-C", exit_code: 130 };

/// Waits for a signal, so that the program can clean up before it ends. Ignores SIGHUP, which
/// `nohup` handles.
#[cfg(unix)]
pub async fn wait() -> io::Result<Signal> {
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    Ok(tokio::select! {
        _ = interrupt.recv() => CTRL_C,
        _ = terminate.recv() => Signal { name: "SIGTERM", exit_code: 143 },
    })
}

/// Waits for Ctrl-C, so that the program can clean up before it ends.
#[cfg(windows)]
pub async fn wait() -> io::Result<Signal> {
    tokio::signal::ctrl_c().await.map(|()| CTRL_C)
}
