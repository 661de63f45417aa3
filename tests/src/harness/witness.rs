use std::{fs, net::SocketAddr, path::PathBuf, process::Command, time::Duration};

use super::{
    cli::{Cli, text},
    deadline::wait_until,
    metrics_page::http_get,
    port::free_address,
    process::Process,
    programs::program,
    scratch::{Scratch, write},
};

const LIMIT: Duration = Duration::from_secs(120);

/// A `custos witness run` for the log of a cluster.
#[derive(Debug)]
pub struct TestWitness {
    dir: PathBuf,
    address: SocketAddr,
    key: String,
    process: Option<Process>,
}

impl TestWitness {
    pub fn start(scratch: &Scratch, name: &str, cli: &Cli) -> Self {
        let dir = scratch.folder(name);
        fs::write(dir.join("keys"), &cli.run(["log", "keys"]).expect_exit(0).stdout)
            .expect("written");
        let mut witness = Self { dir, address: free_address(), key: String::new(), process: None };
        witness.resume();
        witness
    }

    /// Returns the table with which a ledger member asks these witnesses every second.
    pub fn configuration(witnesses: &[&Self]) -> String {
        let entry =
            |it: &&Self| format!("{{ url = \"http://{}\", key = \"{}\" }},", it.address, it.key);
        let entries: String = witnesses.iter().map(entry).collect();
        format!("\n[checkpoints]\ninterval_seconds = 1\nwitnesses = [{entries}]\n")
    }

    /// Returns the options of `custosd init` that name it.
    pub fn init_options(&self) -> [String; 2] {
        [format!("--witness=http://{}", self.address), format!("--witness-key={}", self.key)]
    }

    pub fn stop(&mut self) {
        self.process.take().iter_mut().for_each(Process::kill9);
    }

    pub fn resume(&mut self) {
        let (output, mut command) = (self.dir.join("output"), Command::new(program("custos")));
        command.args("--json witness run --keys keys --data data --name".split(' '));
        command
            .arg(self.dir.file_name().expect("a name"))
            .arg(format!("--listen={}", self.address));
        command.current_dir(&self.dir).stdout(fs::File::create(&output).expect("created"));
        self.process = Some(Process::spawn("witness", &mut command));
        let printed = || serde_json::from_slice(&fs::read(&output).expect("exists")).ok();
        wait_until("the key of the witness", LIMIT, || printed().is_some());
        self.key = text(&printed().expect("printed"), "key").to_owned();
    }

    /// Waits for its first cosignature.
    pub fn wait_until_asked(&self) {
        wait_until("a cosignature", LIMIT, || http_get(self.address, "/checkpoint").is_ok());
    }

    /// Gives its last checkpoint another root, as if it had seen another log. The ledger notices that
    /// with its next entry.
    pub fn remember_another_log(&mut self) {
        self.wait_until_asked();
        self.stop();
        let file = self.dir.join("data/checkpoint");
        let note = fs::read_to_string(&file).expect("stored");
        let root = note.lines().nth(2).expect("origin, size and root");
        write(&file, note.replace(root, &format!("{}=", "A".repeat(43))));
        self.resume();
    }
}
