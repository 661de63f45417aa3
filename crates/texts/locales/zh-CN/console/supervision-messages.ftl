### The texts that the code writes for the screens in crates/console/templates/supervision.

## findings.rs

findings-closed = 已办结
findings-closed-late = 逾期办结
findings-awaits-correction = 待整改
findings-answered = 已答复

## reviews.rs

review-not-recorded = 缺失时长： { $length }
review-gap-before-segment = 本片段之前有中断
review-no-notice-marked = 未标记告知时间
review-notice-question = 是否告知当事人正在记录？
review-start-question-landmark = 两名执法人员是否出示证件？ 标志物：{ $landmark }
review-start-question = 两名执法人员是否出示证件？
review-start = 开始
review-notice-marked-later = 告知（事后标记）
review-notice = 告知
review-gap-after-segment = 本片段之后有中断
review-last-seconds = 结尾
review-end-question = 是否在执法过程中途停止？

## statistics.rs

statistics-this-month = 本月
statistics-this-quarter = 本季度
statistics-this-year = 今年
statistics-last-year = 去年
statistics-several-officers = 有多名执法人员符合此姓名，请从列表中选择。
statistics-none = （无）
figure-meaning-missing-notes = 没有文字说明的音像记录
figure-meaning-items = 本期封存的证据
figure-meaning-audio-visual = 其中的视频和音频
figure-meaning-hours = 音像记录的总时长
figure-meaning-missing-segments = 这些片段前后缺失的编号数
figure-meaning-unassigned = 未归入案件或日常监管卷的证据
figure-meaning-late-uploads = 超过时限上传，或没有拍摄时间
figure-meaning-gaps = 之前有中断或缺失，或之后缺少结尾的片段
figure-meaning-missing-notices = 未标记告知当事人时刻的录制
figure-meaning-reviewed = 已有审查结论的音像记录
figure-meaning-failed-reviews = 审查发现问题的音像记录
figure-meaning-cases = 本期立案的案件
figure-meaning-incomplete-cases = 已完成的环节缺少材料的案件
figure-meaning-archives-due = 归档期限在本期的案件
figure-meaning-late-archives = 逾期归档或逾期未归档的案件
figure-meaning-recorders = 期末在用的记录仪
figure-meaning-silent-recorders = 本期没有音像记录的记录仪
figure-meaning-findings = 本期审查发现的问题
figure-meaning-overdue-findings = 未按期办结的问题
figure-meaning-upload-rate = 已上传 ÷（已上传 + 缺失片段）
figure-meaning-assignment-rate = 已归入案件或日常监管卷的比例
figure-meaning-timeliness-rate = 按时上传的音像记录比例
figure-meaning-continuity-rate = 之前没有中断的音像记录比例
figure-meaning-review-rate = 已审查的音像记录比例
figure-meaning-pass-rate = 审查未发现问题的比例
figure-meaning-completeness-rate = 材料齐全的案件比例
figure-meaning-archive-rate = 未逾期归档的案件比例
figure-meaning-recorder-use = 本期使用过的记录仪比例
figure-meaning-correction-rate = 未逾期的问题比例
