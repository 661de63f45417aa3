### The texts that the code writes for the screens in crates/console/templates/grants.

## consequences.rs

consequence-classification-changed = The classification was raised after you opened this page. Reload it, and decide again.
consequence-title = This change stops grants or links
consequence-approve-again = A unit head can approve suspended grants again, under Grants.
consequence-go-on = Go on
consequence-replaces-account = This replaces the person's existing account, with its password and passkeys.
consequence-stops = When it takes effect, it stops { $grants } grant(s) and { $links } link(s).
obstacle-redaction-given-up = Its redaction was given up.
obstacle-holder-left = The applicant is inactive, or has another role or agency.
obstacle-holder-not-cleared = The applicant lacks the clearance.
obstacle-classification-raised = The classification is higher than approved.
obstacle-evidence-moved = The evidence has moved to another unit.
obstacle-holder-moved = The applicant has moved to another unit.
obstacle-approval-withdrawn = The approver's account or key was replaced or revoked.
consequence-partial = For some items: { $obstacle }

## copies/mod.rs

download-not-covered = The grant does not cover this. Apply for a copy of the whole evidence.
download-busy = Too many packages are being downloaded. Try again when one is complete.
download-too-many-items = A package can have at most 1,000 items. Select the evidence in parts, and export each part.
download-not-released = This redacted copy is not released. A second person must watch and release it first.
download-own-package = A redacted copy needs a package of its own. Download it from the page of its grant.
download-started = The download has started, and the custody log has the copy. Your browser shows the progress.
download-redacted-file = redacted-copy
download-clip-file = clip
download-part-file = part
download-package-file = package
download-key-file = key-file.txt

## grant.rs

grant-separate-packages = These grants cannot share a package. Download each one by itself.

## mod.rs

grants-not-masked = not masked
grants-whole-content-not-masked = whole content, not masked
grants-redacted-subject = Redacted copy { $id }
grants-item-count =
    { $count ->
        [one] 1 item
       *[other] { $count } items
    }
grants-approved-again = Approved again.
