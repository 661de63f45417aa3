#!/bin/sh
# Regenerates the test files and prints what ffprobe reads from them.
set -eu
cd "$(dirname "$0")"

make_file() {
    name=$1
    shift
    ffmpeg -v error -y "$@" -fflags +bitexact -metadata creation_time=2026-03-01T08:00:00Z "$name"
    echo "$name" $(ffprobe -v error -of csv=p=0 \
        -show_entries stream=codec_name,width,height:format=duration,size:format_tags "$name")
}

route() {
    printf '1\n00:00:00,000 --> 00:00:01,000\n%s\n\n2\n00:00:01,000 --> 00:00:02,000\n%s\n' \
        '$GPRMC,080000,A,4830.000,N,00215.000,W,0.0,0.0,010326,,*08' \
        '$GNGGA,080001,4845.000,N,00200.000,W,1,08,0.9,5.0,M,4.0,M,,*78'
}

video='-f lavfi -i testsrc=s=64x48:r=5:d=2,format=yuv420p'
both="$video -f lavfi -i sine=r=8000:d=2 -b:a 8k"
clip="$both -c:v libx264 -g 5 -bf 0 -c:a aac"
point=+48.5000-002.2500/
place="-metadata location=$point"

make_file clip.mp4 $clip $place
make_file clip.mkv $clip $place
make_file clip.ts $clip
make_file clip.avi $clip -af atrim=start_sample=1024 -metadata date=2026-03-01T08:00:00Z
make_file clip.mov $clip $place -movflags faststart
make_file apple.mov $clip -movflags use_metadata_tags \
    -metadata com.apple.quicktime.location.ISO6709=+4830-0021500+035.0/
make_file fragments.mp4 $clip -an -movflags frag_keyframe+empty_moov+skip_trailer
make_file live.webm $video -c:v libvpx-vp9 -live 1
make_file hevc.m2ts $both -c:a aac -s 66x50 -c:v libx265 -x265-params log-level=none:info=0
make_file mpeg2.ts $both -c:v mpeg2video -c:a libmp3lame -output_ts_offset 95441
make_file mpeg4.ts $video -c:v mpeg4 -q:v 31 -aspect 5:3
route | make_file route.mp4 -i - $clip -c:s mov_text
route | make_file route.mkv -i - $clip -c:s srt
route | make_file route-fragments.mp4 -i - $clip -an -c:s mov_text -movflags frag_keyframe+empty_moov
route | make_file route.ts -f data -i - $clip -map 0 -map 1 -map 2 -c:d copy
