//! A Windows of its own for one test.

use std::{
    fs,
    io::{self, PipeWriter, Read},
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use custos_tests::{Cli, Process, Scratch, tool_dir};

/// Names the prefix of Wine in which a dock runs the Windows program as its agent.
pub(super) const PREFIX_ENV: &str = "CUSTOS_TEST_WINE";
const PROGRAM_ENV: &str = "CUSTOS_WINDOWS_DIR";

pub(super) struct Wine {
    pub(super) prefix: PathBuf,
    _scratch: Scratch,
}

impl Wine {
    pub(super) fn boot() -> Option<Self> {
        let program = tool_dir(PROGRAM_ENV)?.join("custos-station.exe");
        let scratch = Scratch::new("wine");
        let wine = Self { prefix: scratch.folder("prefix"), _scratch: scratch };
        // Otherwise each agent would start the services, which would keep its pipes open.
        wine.run(&["wineserver", "--persistent=600"]);
        wine.run(&["wine", "wineboot"]);
        symlink(program, wine.on_c("custos-station.exe")).expect("linked");
        wine.compile("hold.c", "hold.exe", &[]);
        wine.compile("random.c", "windows/system32/bcryptprimitives.dll", &["-shared", "-lbcrypt"]);
        Some(wine)
    }

    fn compile(&self, source: &str, output: &str, options: &[&str]) {
        let source = format!("{}/tests/evidence/dock/wine/{source}", env!("CARGO_MANIFEST_DIR"));
        let output = self.on_c(output).display().to_string();
        self.run(&[&["x86_64-w64-mingw32-gcc", &source, "-o", &output], options].concat());
    }

    pub(super) fn on_c(&self, path: &str) -> PathBuf {
        self.prefix.join("drive_c").join(path)
    }

    fn command(&self, words: &[&str]) -> Command {
        let mut command = Command::new(words[0]);
        command.args(&words[1..]).envs(environment(&self.prefix));
        command.stdin(Stdio::null()).stdout(Stdio::null());
        command
    }

    pub(super) fn run(&self, words: &[&str]) {
        assert!(self.command(words).status().expect(words[0]).success(), "{words:?}");
    }

    /// Lets a Windows program open a file, and write to it what the pipe gets. See `hold.c`.
    pub(super) fn hold(&self, file: &Path, access: &str, share: &str) -> (Process, PipeWriter) {
        let [(input, content), (mut answer, output)] =
            [(); 2].map(|()| io::pipe().expect("a pipe"));
        let words = ["wine", r"C:\hold.exe", file.to_str().expect("UTF-8"), access, share];
        let process = Process::spawn("hold", self.command(&words).stdin(input).stdout(output));
        answer.read_exact(&mut [0; 4]).expect("it has opened the file");
        (process, content)
    }

    /// Shows a folder as the card in a drive, in place of an earlier one.
    pub(super) fn insert(&self, drive: &str, folder: &Path, serial: &str) {
        fs::write(folder.join(".windows-serial"), serial).expect("written");
        let [new, link] = ["new", drive].map(|it| self.prefix.join("dosdevices").join(it));
        symlink(folder, &new).and_then(|()| fs::rename(new, link)).expect("linked");
    }

    /// Wine reads the types of drives, and starts services, when it boots.
    pub(super) fn reboot(&self) {
        for option in ["--kill", "--wait", "--persistent=600"] {
            self.run(&["wineserver", option]);
        }
        self.run(&["wine", "cmd", "/c", "exit"]);
    }
}

impl Drop for Wine {
    fn drop(&mut self) {
        // This ends only the programs of this prefix.
        let _ended = self.command(&["wineserver", "--kill"]).status();
    }
}

/// Returns a client that runs `custos-station.exe`.
pub(super) fn agent(prefix: &Path, cli: &Cli) -> Cli {
    cli.with_program(&["wine", r"C:\custos-station.exe"]).with_environment(environment(prefix))
}

fn environment(prefix: &Path) -> Vec<(&'static str, String)> {
    let prefix = prefix.display();
    vec![
        ("WINEPREFIX", prefix.to_string()),
        ("WINEDEBUG", "-all".into()),
        // No downloads, no entries in the user's menu, and no windows.
        ("WINEDLLOVERRIDES", "mscoree,mshtml,winemenubuilder.exe,winex11.drv=".into()),
        // Over this bus, Wine would give letters to the real drives of this machine.
        ("DBUS_SYSTEM_BUS_ADDRESS", format!("unix:path={prefix}/no-bus")),
        ("LC_ALL", "C.UTF-8".into()),
    ]
}
