//! Opens files and reads sources for a child, which can do neither itself.
//!
//! A request is four numbers: its kind, a source, an offset and a length. A path of that length
//! follows a request to open. The answer is a number, with a descriptor or that many bytes.

use std::{
    collections::BTreeMap,
    ffi::OsStr,
    fs::File,
    io::{self, ErrorKind, PipeWriter, Read, Write},
    os::{
        fd::OwnedFd,
        unix::{ffi::OsStrExt, net::UnixStream},
    },
    path::{Path, PathBuf},
};

use super::{program::Program, system, watchdog::Activity};
use crate::{SOURCE_BLOCK_BYTES, source::Reader};

const CONFINED: u64 = 0x4355_5354;
const OPEN_TO_READ: u64 = 1;
const OPEN_TO_WRITE: u64 = 2;
const READ_SOURCE: u64 = 3;
const PATH_BYTES_MAX: u64 = 4096;
/// Programs choose their instructions by these.
const ALWAYS_READABLE: [&str; 2] = ["/proc/cpuinfo", "/sys/devices/system/cpu"];

pub(super) struct Broker<'a> {
    program: &'a Program,
    readable: Vec<PathBuf>,
    readers: Vec<Reader<'a>>,
    outputs: Vec<File>,
    /// Whether the child has reported its confinement. Until then it gets nothing.
    pub(super) is_confined: bool,
}

impl<'a> Broker<'a> {
    pub(super) fn new(program: &'a Program) -> io::Result<Self> {
        let readable = program.readable.iter().filter_map(|it| it.canonicalize().ok());
        Ok(Self {
            program,
            readable: readable.chain(ALWAYS_READABLE.map(PathBuf::from)).collect(),
            readers: program.sources.iter().map(|(_, it)| Reader::new(&**it)).collect(),
            outputs: program
                .outputs
                .iter()
                .map(|_| system::memory_file())
                .collect::<Result<_, _>>()?,
            is_confined: false,
        })
    }

    /// Answers until the child ends or breaks the protocol, or a source fails.
    pub(super) fn serve(
        &mut self,
        mut channel: UnixStream,
        stdout: PipeWriter,
        activity: &Activity,
    ) -> io::Result<()> {
        if next_request(&mut channel)? != [CONFINED, 0, 0, 0] {
            return Err(ErrorKind::InvalidData.into());
        }
        self.is_confined = true;
        system::send_file(&channel, 0, stdout.into())?;
        loop {
            match next_request(&mut channel)? {
                [kind @ (OPEN_TO_READ | OPEN_TO_WRITE), _, _, length @ ..=PATH_BYTES_MAX] => {
                    let mut path = vec![0; length as usize];
                    channel.read_exact(&mut path)?;
                    match activity.serve(|| self.open(kind, OsStr::from_bytes(&path).as_ref())) {
                        Ok((source, file)) => system::send_file(&channel, source, file.into())?,
                        Err(_) => channel.write_all(&i64::from(-libc::EACCES).to_ne_bytes())?,
                    }
                }
                [READ_SOURCE, source @ (1..), offset, length] => {
                    let reader =
                        self.readers.get_mut(source as usize - 1).ok_or(ErrorKind::InvalidData)?;
                    let length = SOURCE_BLOCK_BYTES.min(length as usize);
                    let Some(bytes) = activity.attempt(|| reader.read(offset, length)) else {
                        return Ok(());
                    };
                    channel
                        .write_all(&[&(bytes.len() as u64).to_ne_bytes(), &bytes[..]].concat())?;
                }
                _ => return Err(ErrorKind::InvalidData.into()),
            }
        }
    }

    /// Returns the file with the number of its source, or with 0.
    fn open(&self, kind: u64, path: &Path) -> io::Result<(i64, File)> {
        let is_at = |name: &String| path == Path::new(&Program::path(name));
        if let Some(index) = self.program.outputs.iter().position(is_at) {
            return Ok((
                0,
                system::reopen(&self.outputs[index], File::options().read(true).write(true))?,
            ));
        }
        if kind == OPEN_TO_WRITE {
            return Err(ErrorKind::PermissionDenied.into());
        }
        if let Some((_, content)) = self.program.inputs.iter().find(|(name, _)| is_at(name)) {
            let file = system::sealed_file(content, content.len() as u64)?;
            return Ok((0, system::reopen(&file, File::options().read(true))?));
        }
        if let Some((_, pipe)) = self.program.pipes.iter().find(|(name, _)| is_at(name)) {
            return Ok((0, OwnedFd::from(pipe.try_clone()?).into()));
        }
        if let Some(index) = self.program.sources.iter().position(|(name, _)| is_at(name)) {
            let file = system::sealed_file(&[], self.readers[index].size)?;
            // A program that reads it without asking gets an error, rather than zeros.
            return Ok((index as i64 + 1, system::reopen(&file, File::options().write(true))?));
        }
        let path = path.canonicalize()?;
        match self.readable.iter().any(|it| path.starts_with(it)) && path.is_file() {
            true => Ok((0, File::open(path)?)),
            false => Err(ErrorKind::PermissionDenied.into()),
        }
    }

    /// Returns what the child has written to its outputs.
    pub(super) fn into_files(self) -> io::Result<BTreeMap<String, Vec<u8>>> {
        let files = self.program.outputs.iter().zip(self.outputs).map(|(name, mut file)| {
            let mut content = Vec::new();
            file.read_to_end(&mut content)?;
            Ok((name.clone(), content))
        });
        files.collect()
    }
}

fn next_request(channel: &mut UnixStream) -> io::Result<[u64; 4]> {
    let mut numbers = [[0; 8]; 4];
    channel.read_exact(numbers.as_flattened_mut())?;
    Ok(numbers.map(u64::from_ne_bytes))
}
