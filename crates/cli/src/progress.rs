use std::{
    io::{self, Write},
    time::{Duration, Instant},
};

use custos_core::text;
use indicatif::{MultiProgress, ProgressBar, ProgressStyle as BarStyle};

use crate::printable;

const BYTES_BAR: &str = "{prefix} [{bar:24}] {binary_bytes}/{binary_total_bytes} {binary_bytes_per_sec} {eta} {wide_msg}";
const COUNT_BAR: &str = "{prefix} [{bar:24}] {pos}/{len} {eta}";
/// Interval of updates, so that the rate of a stalled transfer decreases.
const TICK: Duration = Duration::from_millis(250);
/// Longest name before a bar, in characters.
const NAME_CHARS_MAX: usize = 36;

/// How progress is shown on standard error.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ProgressStyle {
    /// A bar for every transfer, for terminals.
    Bars,
    /// A line when a transfer starts, fails, resumes and ends, for logs.
    Lines,
    Off,
}

/// Shows running transfers, and keeps other output apart from their bars.
#[derive(Debug, Clone)]
pub(crate) struct Progress {
    style: ProgressStyle,
    bars: MultiProgress,
}

/// A progress bar that disappears when dropped. It does nothing if bars are not shown.
#[derive(Debug)]
pub(crate) struct Bar {
    bars: MultiProgress,
    bar: Option<ProgressBar>,
}

/// A running transfer.
#[derive(Debug)]
pub(crate) struct Transfer {
    progress: Progress,
    name: String,
    bar: Bar,
    total_bytes: u64,
    started: Instant,
}

impl Progress {
    pub(crate) fn new(style: ProgressStyle) -> Self {
        Self { style, bars: MultiProgress::new() }
    }

    /// Starts to show a transfer of `total_bytes`.
    pub(crate) fn begin(&self, name: &str, total_bytes: u64) -> Transfer {
        let transfer = Transfer {
            progress: self.clone(),
            name: name.to_owned(),
            bar: self.bar(BYTES_BAR, name, total_bytes),
            total_bytes,
            started: Instant::now(),
        };
        transfer.line(&format!("started, {}", text::size(total_bytes)));
        transfer
    }

    /// Starts to show a count up to `total`.
    pub(crate) fn count(&self, name: &str, total: usize) -> Bar {
        self.bar(COUNT_BAR, name, total as u64)
    }

    fn bar(&self, template: &str, name: &str, total: u64) -> Bar {
        let bar = (self.style == ProgressStyle::Bars).then(|| {
            let style = BarStyle::with_template(template).expect("the template is valid");
            let bar = self.bars.add(ProgressBar::new(total));
            bar.set_style(style.progress_chars("=> "));
            bar.set_prefix(shortened(&printable::line(name)));
            bar.enable_steady_tick(TICK);
            bar
        });
        Bar { bars: self.bars.clone(), bar }
    }

    /// Writes to the terminal while no bar is drawn.
    pub(crate) fn suspend<T>(&self, write: impl FnOnce() -> T) -> T {
        self.bars.suspend(write)
    }

    /// Writes a line to standard error. A closed standard error is not reported anywhere.
    pub(crate) fn write_line(&self, line: &str) {
        self.suspend(|| {
            let _closed = writeln!(io::stderr().lock(), "{line}");
        });
    }

    /// Writes a line to standard error unless progress is off.
    pub(crate) fn note(&self, line: &str) {
        if self.style != ProgressStyle::Off {
            self.write_line(&printable::lines(line));
        }
    }
}

impl Bar {
    /// Counts one item.
    pub(crate) fn advance(&self) {
        self.update(|bar| bar.inc(1));
    }

    fn update(&self, change: impl FnOnce(&ProgressBar)) {
        if let Some(bar) = &self.bar {
            change(bar);
        }
    }
}

impl Drop for Bar {
    fn drop(&mut self) {
        self.update(|bar| {
            bar.finish_and_clear();
            self.bars.remove(bar);
        });
    }
}

impl Transfer {
    /// Continues at `offset`. The bytes before do not count for the rate.
    pub(crate) fn resume_at(&self, offset: u64) {
        self.bar.update(|bar| {
            bar.set_position(offset);
            bar.reset_eta();
            bar.set_message("");
        });
        if offset > 0 {
            self.line(&format!("resumed at {offset} of {} bytes", self.total_bytes));
        }
    }

    /// Shows that everything before `offset` is done.
    pub(crate) fn advance_to(&self, offset: u64) {
        self.bar.update(|bar| bar.set_position(offset));
    }

    /// Shows why the transfer is interrupted. It continues by itself.
    pub(crate) fn wait(&self, why: &str) {
        self.bar.update(|bar| bar.set_message(printable::line(why)));
        self.line(why);
    }

    pub(crate) fn finish(&self) {
        let duration = text::seconds(self.started.elapsed());
        self.line(&format!("done, {} in {duration}", text::size(self.total_bytes)));
    }

    /// Writes a line for logs; a bar shows the same.
    fn line(&self, what: &str) {
        if self.progress.style == ProgressStyle::Lines {
            self.progress.write_line(&printable::line(&format!("{}: {what}", self.name)));
        }
    }
}

fn shortened(name: &str) -> String {
    let chars = name.chars().count();
    if chars <= NAME_CHARS_MAX {
        return name.to_owned();
    }
    // The end of a path is more specific than its beginning.
    let end = name.chars().skip(chars + 1 - NAME_CHARS_MAX);
    std::iter::once('…').chain(end).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_name_is_shortened_at_its_start() {
        assert_eq!(shortened("clip.mp4"), "clip.mp4");
        let short = shortened(&format!("{}clip.mp4", "x".repeat(100)));
        assert_eq!(short.chars().count(), NAME_CHARS_MAX);
        assert!(short.starts_with("…x") && short.ends_with("clip.mp4"));
    }
}
