### The texts that the code writes for the screens in crates/console/templates/redaction.

## lists.rs

redaction-answer-by = 答复期限
redaction-redact = 继续脱敏
redaction-check-and-release = 复核放行
redaction-deliver = 交付
redaction-check-again = 重新核对
redaction-task-heading = 事项

## mod.rs

redaction-detection-incomplete = 人脸检测尚未完成。请等待，或确认已手动遮挡。
redaction-now-submitted = 脱敏副本已提交复核。
redaction-now-returned = 已退回修改。
redaction-now-cancelled = 已放弃本次脱敏。

## older.rs

redaction-check-recorded = 核对结果已记录。

## release.rs

redaction-copy-released = 脱敏副本已放行。

## start.rs

redaction-wrong-arrival = 收到日期晚于今天或过于久远，请修改。
redaction-could-not-start = 未能开始脱敏。

## withheld.rs

redaction-redacted-copy = 脱敏副本
redaction-viewing-copy-caption = 播放副本（由原件生成）

## words.rs

redaction-being-redacted = 脱敏中
redaction-rendering = 正在生成副本
redaction-to-submit = 待提交复核
redaction-to-release = 待复核放行
redaction-released-to-deliver = 已放行，待交付
redaction-answered = 已答复
redaction-cancelled = 已取消
redaction-part-to-end = { $start } – 结尾
redaction-detection-running = 正在检测人脸…
redaction-rendering-running = 正在生成脱敏副本…
redaction-detection-queued = 人脸检测正在排队。
redaction-rendering-queued = 脱敏副本正在排队等待生成。
redaction-job-done = 已完成。
redaction-detection-failed = 人脸检测未能完成。
redaction-rendering-failed = 脱敏副本未能生成。
redaction-no-detector = 人脸检测服务未安装或未运行，请联系管理员。
redaction-classification = 管理规则不允许服务器处理该密级的证据，须由两名管理员修改规则。
redaction-mask-outside = 有遮挡始终位于画面之外、起点晚于记录结尾，或对没有声音的记录作了消音。请调整或删除。
redaction-missing-font = 服务器缺少画面标注所需的字体。请清空“画面标注”，或联系管理员安装。
redaction-too-many-faces = 人脸过多。请放弃本次脱敏，改为分段处理。
redaction-out-of-range = 所选片段超出了记录的时长。请放弃本次脱敏，重新选择起止位置。
redaction-retrying = 上一次处理中断，即将自动重试。
redaction-mute-begins = { $mask }：消音开始
redaction-mute-ends = { $mask }：消音结束
redaction-mask-begins = { $mask }：遮挡开始
redaction-mask-ends = { $mask }：遮挡结束
redaction-appears-unmasked = { $mask }：出现，不遮挡
redaction-detector-unsure = { $mask }：检测结果不确定
redaction-entry-editor = 脱敏人 { $person }
redaction-state-returned = 已退回
