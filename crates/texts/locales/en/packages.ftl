### The files for people in a package of evidence.

## The cover sheet

sheet-title = Cover sheet
sheet-heading = Cover sheet of an evidence package
sheet-items = Items
sheet-exported-at = Exported at (UTC)
sheet-exported-by = Exported by
sheet-log = Custody log
sheet-log-size = Entries of the log
sheet-root-hash = Root hash
sheet-signers = Signing members
sheet-key-file = Key file, SHA-256
sheet-evidence = Evidence
sheet-uploaded-by = uploaded by
sheet-sealed-at = sealed at (UTC)
sheet-time-stamp = time-stamp (UTC)
sheet-none = none
sheet-bytes = bytes
sheet-time = Time (UTC)
sheet-action = Action
sheet-actor = Actor
sheet-details = Details
sheet-withheld = withheld
sheet-entries-shown = { $shown } of { $total } entries are shown.
sheet-withheld-entries = Notes that were not approved for this package, other handovers, and entries that the exporter may not read are marked as withheld. Only their time and action are shown.
sheet-no-proof = This sheet is for reading and proves nothing itself. Get the agency's key file by another way than this package, verify as README.txt describes, and compare the result with this sheet.
sheet-restored = The ledger was restored from a backup. The entries between the backup and the restore are lost.
sheet-doubtful-times = A time that is marked as doubtful was recorded while the clock of the ledger was wrong or unconfirmed. The system has reported this at the export, and verifiers do not check it.
sheet-doubtful = doubtful
sheet-caution = Caution: { $caution }

## Values that mean something narrower in a package than in the glossary

sheet-name-captured-at = captured at
sheet-name-no-notice = no notice
sheet-name-records-exported = records exported
sheet-name-rejected = rejected

## The case

sheet-case-incomplete = This is NOT the whole case. Some evidence is outside the exporter's clearance or grant.
sheet-case = Case
sheet-inventory-time = inventory as of (UTC)
sheet-included = in this package
sheet-lists-unproven = A verifier proves the table above. The lists below are what the system has reported at the export, as far as the exporter may read it. Verifiers do not check them.
sheet-list-empty = None was reported.
sheet-list-unknown = Unknown: this could not be read at the export.
sheet-no-inventory = This package has no inventory of a case, so it does not prove that it has all evidence of one.
sheet-absent-item = Item not in this package
sheet-due = due
sheet-gaps = Gaps in the case file
sheet-automatic-findings = Open findings of the automatic checks
sheet-review-findings = Open findings of reviewers
sheet-case-too-large = The case is too large to be checked in full.

## Summaries in the local language. The full English text of the verifier or the case report follows each.

sheet-lacks-evidence = Evidence is missing
sheet-lacks-recording = A recording is missing or incomplete
sheet-lacks-document = A document is missing
sheet-lacks-signature = A document is not signed
sheet-lacks-legal-review = A valid legal review is missing
sheet-lacks-notice-details = An electronic notice lacks details
sheet-unknown-ends = The start or end is unknown
sheet-unconfirmed-files = Files are damaged or of an unknown format
sheet-outside-case = Some segments are outside this case
sheet-separator = ;{" "}
sheet-caution-signature = The recorder has not validly signed this file.
sheet-caution-changed = The description is that of the upload. The history has later changes of it, the case or the classification.
sheet-caution-recovered = It was recovered after a restore. Its earlier entries are lost, so its uploader and description are only the word of a gateway.
sheet-caution-read-back = A read-back has failed: a gateway has reported that the stored content differs from the sealed content. See the history.
sheet-caution-clip = This is only a clip of the recording. The size and the hashes are those of the whole.

## The certification

sheet-certification = Certification
sheet-certification-heading = Certification of electronic records (draft)
sheet-draft = Software has made this draft. Check each statement before you sign, and adapt it to the rules of the court.
sheet-certify-keeper = I am responsible for keeping the records below, and know how the system that keeps them works.
sheet-certify-sealed = Unless noted below, each record was sealed at its upload, and a commitment to its hashes was entered in the append-only custody log { $log }.
sheet-certify-exported = This package was exported at { $time }. Each copy that is not noted as a clip has the hashes that were sealed, and its history is complete up to the export.
sheet-certify-case = Up to { $time }, case { $case } had this evidence: { $included } in this package, { $withheld } withheld, { $reassigned } reassigned and { $destroyed } destroyed.
sheet-certify-key-file = The key file of this agency has the following SHA-256.
sheet-column-sealed-at = Sealed at (UTC)
sheet-column-bytes = Bytes
sheet-sign-agency = Agency and seal
sheet-sign-name = Name and position
sheet-sign-place = Place and date
sheet-sign-signature = Signature

## A redacted copy

sheet-redacted-title = Redacted copy
sheet-redacted-heading = Cover sheet of a redacted copy
sheet-redacted-not-original = This is a redacted copy, not the original.
sheet-redacted-open = Open the copy
sheet-redacted-certification = Certification of a redacted copy (draft)
sheet-redacted-certify-keeper = I am responsible for keeping the original below, and know how the system that keeps it works.
sheet-redacted-certify-copy = The enclosed file is a redacted copy, not the original. It was encoded anew from the sealed original, and withholds what is listed below. The original is unchanged.
sheet-redacted-certify-release = A person who has not edited the copy has released it. The hashes of the copy, its masks and the original were entered together in the append-only custody log.
sheet-redacted-withheld = What is withheld
sheet-redacted-part = Part of the original in the copy
sheet-redacted-no-masks = Nothing in this part is masked or muted.
sheet-redacted-what = What
sheet-redacted-when = Time in the copy
sheet-redacted-why = Why
sheet-redacted-source = Where it comes from
sheet-redacted-id = Redaction
sheet-redacted-recipient = Recipient
sheet-redacted-label = Text in the picture
sheet-redacted-by = Redacted by
sheet-redacted-released-by = Released by
sheet-redacted-released-at = Released at (UTC)
sheet-redacted-release-stamp = Time-stamp of the release
sheet-redacted-software = Software
sheet-redacted-bytes = Bytes of the copy
sheet-redacted-hash = Copy, SHA-256
sheet-redacted-original = ID of the original
sheet-redacted-original-hash = Original, SHA-256
sheet-redacted-sealed-at = Sealed at (UTC)
sheet-redacted-seal-stamp = Time-stamp of the seal
sheet-span-all = all of it
sheet-span-from = { $start } to the end
sheet-span = { $start } to { $end }

## README.txt. The English text, which has the commands of the verifiers, follows the local one.

readme-package =
    Evidence package

    cover.html           cover sheet
    certification.html   draft of a certification
    data/ID/content.*    the sealed bytes
    data/ID/clip.*       or a clip of them
    data/ID/history.txt  its custody history with proofs

    Web pages, scripts and programs are stored as content.bin, so that a click does
    not run them. The cover sheet has their original names.
readme-redacted =
    A redacted copy, not the original

    cover.html            what is withheld, when and why
    certification.html    draft of a certification
    data/redacted-copy.*  the redacted copy
    data/masks.json       its masks and their reasons
    data/release.txt      proofs of the seal and the release

    Early verifiers reject redacted copies. Whoever may see the original can also
    check that the copy differs from it only inside the masks:

       custos redaction compare THIS-DIRECTORY ORIGINAL-FILE --keys KEY-FILE
readme-verifying =
    How to verify

    1. Get the agency's key file by another way than this package, and compare its
       SHA-256 with the published one.
    2. Get one of these verifiers from a source that you trust. None needs a network.
    3. Do not change or add any file. The verifier says what is proven and what is not.

       custos verify THIS-DIRECTORY --keys KEY-FILE
       python3 verify.py THIS-DIRECTORY --keys KEY-FILE
       verify.html, in a browser

    A ZIP file from the console has verify.html and verify.py beside this directory.
    Each installation of Custos has them in share/custos. Its manual explains the
    proof in docs/proof.md, and the formats in docs/formats/proof.md.

    This directory is a BagIt bag (RFC 8493). A time-stamp can also be checked with

       openssl ts -verify -data data/earlier/N.checkpoint -in data/earlier/N.tsr -CAfile ROOTS

## The first page of a ZIP file, in the language of the exporter

instructions-file-name = READ-ME-FIRST.html
instructions-title = How to use this evidence package
instructions-withheld = What is withheld, and why
instructions-certification = Draft of a certification
instructions-verify = Verify it
instructions-extract = Extract the whole ZIP file. Do not add, rename or change any file in its folder.
instructions-get-keys = Get the agency's key file by another way than this package, such as an official notice.
instructions-open-verifier = Open the verifier in a browser. It needs no network:{" "}
instructions-choose = Choose the key file, and then this folder:{" "}
instructions-compare = The verifier says whether the package is valid. Compare the fingerprint of the key file with the published one.
instructions-forgery = A forger of this package could also replace the verifier that comes with it. If the evidence is disputed, use a verifier from a source that you trust.
instructions-commands = Experts can also use these commands:
instructions-evidence = Open the evidence
instructions-cover = Cover sheet with the custody log
instructions-number = No.
instructions-name = Original file name
instructions-size = Size
instructions-no-link = This file has no link: its type needs a special program, or can contain a program itself. Ask a technician to open a copy of it under its original name.
instructions-clip = A clip
