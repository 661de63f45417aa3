### The texts that the code writes for the screens in crates/console/templates/evidence.

## bulk.rs

bulk-hold-selected = Hold selected
bulk-classify-selected = Classify selected
bulk-attribute-selected = Attribute selected
bulk-export-selected = Export selected
bulk-propose-destruction = Propose destruction
bulk-wrong-count = The request has no items, or too many. Reload the page and select them again.
bulk-proposed-already = Its destruction is proposed already.
bulk-on-hold = It is on hold. The hold must be released first.
bulk-retained = Its retention has not ended. Propose it afterwards.
bulk-application = Application
bulk-export-waits = When the unit head has approved, download here:
bulk-destruction = Destruction
bulk-destruction-waits = Two other people must now approve:

## corrections.rs

correction-choose-case = Choose a case from the list. If there is none yet, open it under Cases.
correction-assigned = Assigned to { $place }.
correction-lowering-waits = The lower classification is requested. A unit head finds it under Tasks.

## mod.rs

evidence-camera-clock = camera clock at { $zone }
evidence-gps-time = GPS time
evidence-tag-with-zone = tag with a zone
evidence-end-minus-duration = end minus duration
evidence-taken-as-utc = taken as UTC
unattributed-recorder-unregistered = Nobody: the recorder was not registered
unattributed-not-issued = Nobody: the recorder was not issued then
unattributed-no-time = Nobody: the time of capture is missing
unattributed-clock-implausible = Nobody: the camera's clock is implausible
unattributed-other-uploader = Nobody: the uploader did not have the recorder
evidence-unattributed = Nobody

## search.rs

search-has-ended = Has ended
search-ends-within = Ends within { $days } days
search-several-officers = “{ $typed }” fits several officers.
search-unknown-officer = No officer has the name or number “{ $typed }”.
search-unknown-case = There is no case “{ $typed }”.
search-unregistered = “{ $typed }” is not registered.
search-incomplete-id = “{ $typed }” looks like an incomplete evidence ID. Enter all its 36 characters.

## transcript.rs

transcript-absent = This recording is not transcribed.
transcript-running = Transcribing: { $percent } %
transcript-no-worker = Speech recognition is not set up, or is not running. Ask your administrator.
transcript-queued = Waiting to be transcribed.
transcript-no-sound = This recording has no sound.
transcript-too-long = This recording is too long to be transcribed.
transcript-too-large = The picture of this file is too large to open.
transcript-classification = The policy allows no transcripts for this classification.
transcript-turned-off = The policy has turned transcripts off.
transcript-damaged = The file is damaged or has an unknown format, so it cannot be transcribed.
transcript-failed = The transcription has failed.
transcript-corrections-saved = The corrections are saved.
transcript-is-next = This recording is transcribed next.
transcript-notice-reason = Confirmed the notice that the transcript proposed
transcript-notice-marked = The notice is marked.

## upload.rs

upload-field-required = Video and audio need it.
upload-field-optional = You can leave it empty, and add it later.

## uploads.rs

upload-wrong-size = The file is empty or larger than 1 TiB. Choose another.
upload-cancelled-too-often = This upload was cancelled too often. Change its description.
upload-unknown-case = No case that you may read has this number. Correct it, or leave it empty and assign the files later.
upload-unknown-officer = An officer is not registered, or several have this name. Type the full name or the certificate number.

## viewing.rs

viewing-no-worker = No server can convert it now. An administrator must start the media worker, which needs ffmpeg.
viewing-tool-fault = The software on the server lacks a part that this file needs, or has a fault. Ask an administrator to replace it, and try again.
viewing-classification = The policy does not let the server convert evidence of this classification. Two administrators can change that.
viewing-unavailable = This access does not include a viewing copy. Ask for a new clip, or for the whole recording.
viewing-no-index = The recording was cut off and has no index. Upload a complete recording of the same recorder with the same settings, and try again.
viewing-unrecognized = The server does not know this format either. It may need the player of its maker.
viewing-damaged = The file was damaged before it was sealed, and cannot be decoded.
viewing-unmappable = Its picture and sound cannot be put on one timeline, because its time stamps are out of order, it joins different recordings, a track begins very late, or it has more than eight sound tracks. Export it again from its recorder.
viewing-upgrading = The copy for the editor can be made when all servers are upgraded.
viewing-no-picture = The file has neither picture nor sound.
viewing-too-large = Its picture is too large to convert.
viewing-too-long = It is too long to convert.
viewing-crashed = The decoder crashed on this file.
viewing-stalled = The decoder made no progress on this file.
viewing-out-of-memory = Decoding it needs too much memory.
viewing-worker-lost = The media worker stopped each time it converted this file.
viewing-destroyed = The evidence was destroyed.
viewing-failed = The server could not read the original or store the copy. If that happens again, tell your administrator.
