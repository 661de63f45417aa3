### Automatic findings. English pages show the more exact line of the server in place of a summary.

fault-notice-unmarked = 未标记告知时间

## The summary of each kind

fault-gap = 与上一片段之间有中断
fault-overlap = 与另一片段的拍摄时间重叠
fault-repeated-number = 与另一片段的编号相同
fault-missing-number = 此前有片段缺失
fault-clock-jump =
    { $sign ->
        [negative] 记录仪的时钟被调慢
       *[positive] 记录仪的时钟被调快
    }
fault-out-of-order = 片段的上传顺序与编号不一致
fault-late-upload = 未在时限内上传
fault-clock-offset =
    { $sign ->
        [negative] 设备的时钟比服务器慢
       *[positive] 设备的时钟比服务器快
    }
fault-no-capture-time = 拍摄的起止时间缺失或前后颠倒
fault-no-number = 该片段没有编号
fault-no-notice = 未标记告知当事人的时刻，或标记超出了录制时长
fault-equal-content = 与另一案件的证据内容完全相同
fault-two-places = 另有证据显示同一执法人员当时在其他地点
fault-media-mismatch = 文件的内容与登记的信息不一致
fault-damaged-media = 文件不完整，或有一部分无法解析
fault-missing-start = 录制开头的片段尚未上传
fault-missing-end = 录制结尾的片段尚未上传
fault-no-recording = 文件为空，或其内容不是音像记录
fault-invalid-signature = 文件的签名与记录仪登记的密钥不符
fault-missing-signature = 记录仪已登记密钥，但文件没有签名
fault-failed-read-back = 回读的内容与封存时不一致

## What a file contradicts

fault-claim-media-type = 文件的内容与登记的信息不一致
fault-claim-file-name = 文件的扩展名与其内容或类型不一致
fault-claim-kind = 登记的证据类型与文件的内容不一致
fault-claim-capture-time = 登记的拍摄时间与文件中记录的不一致
fault-claim-duration = 登记的时长与文件的实际时长不一致

## A summary with its figures

fault-with-figure = { $summary }（{ $figure }）
fault-with-figures = { $summary }（{ $numbers }，{ $length }）
fault-with-delay = { $summary }（拍摄后 { $length }才上传）
fault-segment = 第 { $first } 段
fault-segments = 第 { $first } 至 { $last } 段
fault-seconds = { $seconds }.{ $tenths } 秒
fault-minutes = { $minutes } 分 { $seconds } 秒
fault-hours = { $hours } 小时 { $minutes } 分
fault-days = { $days } 天 { $hours } 小时
