use std::{
    fs,
    process::{Child, Command, ExitStatus},
    sync::mpsc::{self, Receiver, RecvTimeoutError, TryRecvError},
    thread,
    time::Duration,
};

use rustix::{
    io::Errno,
    process::{Pid, Signal, WaitId, WaitIdOptions, kill_process, waitid},
};

/// A child process that can be waited for with a time limit. Drop kills and reaps it.
#[derive(Debug)]
pub struct Process {
    name: String,
    child: Child,
    exited: Receiver<()>,
    status: Option<ExitStatus>,
    /// Saved before the process is reaped, because `/proc` then has no data of it.
    bytes_read: u64,
}

impl Process {
    /// Starts `command`. Error messages contain `name`.
    pub fn spawn(name: impl Into<String>, command: &mut Command) -> Self {
        let name = name.into();
        let child = command.spawn().unwrap_or_else(|e| panic!("{name} does not start: {e}"));
        let pid = Pid::from_child(&child);
        let (announce, exited) = mpsc::channel();
        // The process stays a zombie until `reap`, so that its ID is not used again.
        thread::spawn(move || {
            let options = WaitIdOptions::EXITED | WaitIdOptions::NOWAIT;
            while matches!(waitid(WaitId::Pid(pid), options), Err(Errno::INTR)) {}
            let _ = announce.send(());
        });
        Self { name, child, exited, status: None, bytes_read: 0 }
    }

    pub(crate) fn child(&mut self) -> &mut Child {
        &mut self.child
    }

    pub fn id(&self) -> u32 {
        self.child.id()
    }

    /// Sends a signal, unless the process has ended.
    pub fn signal(&self, signal: Signal) {
        if self.status.is_none() {
            kill_process(Pid::from_child(&self.child), signal)
                .unwrap_or_else(|e| panic!("signal to {}: {e}", self.name));
        }
    }

    /// Waits until the process ends. Kills it and panics after `limit`.
    pub fn wait(&mut self, limit: Duration) -> ExitStatus {
        if self.status.is_none()
            && let Err(RecvTimeoutError::Timeout) = self.exited.recv_timeout(limit)
        {
            self.kill9();
            panic!("{} still runs after {limit:?}", self.name);
        }
        self.reap()
    }

    pub fn has_ended(&mut self) -> bool {
        if self.status.is_none() && self.exited.try_recv() != Err(TryRecvError::Empty) {
            self.reap();
        }
        self.status.is_some()
    }

    /// Ends the process with SIGKILL, without any cleanup.
    pub fn kill9(&mut self) {
        self.signal(Signal::KILL);
        let _ = self.exited.recv();
        self.reap();
    }

    fn reap(&mut self) -> ExitStatus {
        if let Some(status) = self.status {
            return status;
        }
        self.bytes_read = self.bytes_read();
        let status = self.child.wait().expect("a child can be reaped");
        self.status = Some(status);
        status
    }

    /// Returns the peak of resident memory (`VmHWM` in proc(5)).
    pub fn memory_peak_bytes(&self) -> u64 {
        1024 * self.proc_number("status", "VmHWM:")
    }

    /// Returns the number of bytes that read calls have returned (`rchar` in proc(5)). Programs on
    /// tokio receive from sockets with other calls, which do not count.
    pub fn bytes_read(&self) -> u64 {
        match self.status {
            Some(_) => self.bytes_read,
            None => self.proc_number("io", "rchar:"),
        }
    }

    fn proc_number(&self, file: &str, field: &str) -> u64 {
        let path = format!("/proc/{}/{file}", self.child.id());
        let text = fs::read_to_string(&path).unwrap_or_else(|e| panic!("{path}: {e}"));
        text.lines()
            .find_map(|line| line.strip_prefix(field))
            .and_then(|rest| rest.split_whitespace().next())
            .and_then(|number| number.parse().ok())
            .unwrap_or_else(|| panic!("{path} has no {field} (has {} ended?)", self.name))
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        if !self.has_ended() {
            self.kill9();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[should_panic(expected = "still runs after")]
    fn a_process_that_exceeds_its_time_limit_fails_the_test() {
        let mut process = Process::spawn("sleep", Command::new("sleep").arg("600"));
        process.wait(Duration::from_millis(1));
    }
}
