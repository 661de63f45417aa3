### The texts of crates/console/templates/import.

## import.html

import-columns = Columns: { $columns }
import-download-empty-table = Download an empty table
import-preview-hint = Nothing changes until you confirm the preview.
import-sheet = Sheet (only if there are several)
import-choose-file = Choose a file (XLSX or CSV)
import-done = The import is complete.
import-proposed = The changes are proposed, and take effect when a second administrator approves them.
import-stopped = The import has stopped. The preview shows what is left to do.

## import_preview.html

import-preview-title = Preview
import-preview-faulty = Correct the errors in the file, and choose it again.
import-preview-empty = There is nothing to import.
import-preview-without-rejected = Import without the rejected lines
import-preview-submit = Import
import-preview-needs-approval = A second administrator must then approve the changes.
import-preview-line = Line
import-preview-outcome = Outcome
import-preview-content = Content
import-preview-further-lines = Further lines of this kind: { $count }
