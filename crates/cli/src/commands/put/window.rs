//! Limits the uploads that run at once. Each file costs two round trips in which it sends nothing, so
//! a long link needs many small files in flight, but only a few large ones.

use std::cell::Cell;

use custos_core::limits::UPLOADS_WITHOUT_RESERVATION_MAX;
use tokio::sync::Semaphore;

use crate::error::Result;

/// Bytes in flight without `--jobs`, within these numbers of files.
const BYTES: u32 = 128 << 20;
const FILES_MIN: u32 = 4;
const FILES_MAX: u32 = 64;

pub(super) struct Window {
    free_bytes: Semaphore,
    files_min: Cell<u32>,
    files_max: Cell<u32>,
    /// So many uploads can be open that they reserve a part of the quota.
    reserves_quota: bool,
}

impl Window {
    pub(super) fn new(jobs: Option<u16>, files: usize) -> Self {
        let (min, max) = jobs.map_or((FILES_MIN, FILES_MAX), |it| (it.into(), it.into()));
        Self {
            free_bytes: Semaphore::new(BYTES as usize),
            files_min: min.into(),
            files_max: max.into(),
            reserves_quota: files.min(max as usize) > UPLOADS_WITHOUT_RESERVATION_MAX.into(),
        }
    }

    /// Returns how many files to work on, including those before and after their upload.
    pub(super) fn files_in_progress(&self) -> usize {
        self.files_max.get() as usize * 3 / 2
    }

    /// Runs the upload of `size` bytes when there is room for it.
    pub(super) async fn run<T>(&self, size: u64, upload: impl AsyncFn() -> Result<T>) -> Result<T> {
        match self.holding(self.share(size), upload()).await {
            // The quota can be enough with fewer open uploads.
            Err(error) if self.reserves_quota && error.field() == Some("quota") => {
                for files in [&self.files_min, &self.files_max] {
                    files.update(|it| it.min(UPLOADS_WITHOUT_RESERVATION_MAX.into()));
                }
                self.holding(BYTES, async {}).await;
                self.holding(self.share(size), upload()).await
            }
            outcome => outcome,
        }
    }

    fn share(&self, size: u64) -> u32 {
        let size = u32::try_from(size).unwrap_or(BYTES);
        size.clamp(BYTES / self.files_max.get(), BYTES / self.files_min.get())
    }

    async fn holding<T>(&self, bytes: u32, work: impl Future<Output = T>) -> T {
        let _held = self.free_bytes.acquire_many(bytes).await.expect("never closed");
        work.await
    }
}

#[cfg(test)]
mod tests {
    use futures::future::try_join_all;
    use tokio::task::{unconstrained, yield_now};

    use super::*;
    use crate::error::CliError;

    /// Returns the most uploads that were open at once, if the quota allows `open_max`.
    async fn peak(jobs: Option<u16>, size: u64, open_max: u32) -> u32 {
        let (window, open, peak) = (Window::new(jobs, 200), Cell::new(0), Cell::new(0));
        let upload = async || {
            if open.get() == open_max {
                return Err(CliError::Argument { argument: "quota", reason: String::new() });
            }
            open.update(|it| it + 1);
            peak.update(|it| it.max(open.get()));
            yield_now().await;
            open.update(|it| it - 1);
            Ok(())
        };
        let all = try_join_all((0..200).map(|_| window.run(size, &upload)));
        unconstrained(all).await.expect("all are uploaded");
        peak.get()
    }

    #[tokio::test]
    async fn small_files_run_in_greater_numbers_as_far_as_the_quota_allows() {
        assert_eq!(peak(None, 1000, 200).await, FILES_MAX);
        assert_eq!(peak(None, 8 << 20, 200).await, 16);
        assert_eq!(peak(None, 1 << 40, 200).await, FILES_MIN);
        assert_eq!(peak(Some(7), 1000, 200).await, 7);
        assert_eq!(peak(None, 1000, 16).await, 16);
    }
}
