### The status page of a station.

## The page

dock-station = Station
dock-stopped = The station agent does not respond. Call an administrator.
dock-sealed = Sealed
dock-spool = In the spool
dock-offline = Offline
dock-paused = Paused by the schedule
dock-online = Online
dock-empty = Dock a camera
dock-folder = Folder
dock-recorder = Recorder
dock-officer = Officer
dock-progress = Progress
dock-files = Files
dock-more-problems = Further problems

## What to do with a folder or camera

dock-folder-finished = All uploaded
dock-folder-copied = Copied to the station
dock-folder-working = Uploading
dock-folder-waiting = Waiting to upload
dock-camera-finished = Safe to remove
dock-camera-copied = Safe to remove; not wiped yet
dock-camera-working = Do not remove
dock-camera-waiting = Waiting; leave it docked
dock-failed = Call an administrator

## Problems

dock-problem-camera-pulled = Removed too early
dock-problem-card-full = Card full
dock-problem-card-read-only = Card cannot be wiped
dock-problem-clock-wrong = Wrong clock
dock-problem-evidence-lost = Server cannot read it
dock-problem-footage-hidden = Hidden recording
dock-problem-not-deleted = Not deleted
dock-problem-file-growing = File still growing
dock-problem-name-collision = Same file names
dock-problem-renewal-failed = Certificate cannot be renewed
dock-problem-recorder-unregistered = Recorder not registered
dock-problem-interrupted = Interrupted
dock-problem-wrong-receipt = Wrong receipt
dock-problem-unreadable = Cannot read or write
dock-problem-not-understood = Not understood
dock-problem-mount-failed = Not mounted
dock-problem-spool-full = Spool full
dock-problem-gateway-unreachable = No connection
dock-problem-rejected = Rejected
dock-problem-space-low = Little free space
dock-problem-station-clock-wrong = Station clock is wrong
