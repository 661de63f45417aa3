### The texts of crates/console/templates/supervision.

## Several screens

supervision-figure = 指标
supervision-before = 上期
supervision-responsible = 整改责任人
supervision-due = 整改期限
supervision-reviewed = 已审查
supervision-with-faults = 有问题
supervision-start-reviewing = 开始审查
supervision-continue = 继续审查
supervision-period = 期间
statistics-title = 统计

## assessment.html

assessment-title = 考核报告 { $selection }
assessment-heading = 执法全过程记录考核报告
assessment-score-of-100 = 得分（满分 100）
assessment-composition = 得分构成
assessment-weight = 权重
assessment-score-hint = 得分为各项比率的加权平均值；没有记录的比率（–）不计入。
assessment-figures-without-weight = 不计分的指标
assessment-ranking = 排名
assessment-too-many-officers = 执法人员过多，无法统一排名。点击部门的得分可查看该部门的人员排名。
assessment-basis = 依据
assessment-sealed = 封存期间
assessment-as-of = 截至
assessment-log-size = 保管记录条数： { $count }
assessment-policy-version = 版本 { $version }
assessment-read-by = 查询人
assessment-scope = 只包含其有权查看的记录

## counted.html

counted-empty = 没有此类记录。

## figures.html

figures-score = 得分

## finding.html

finding-page-reply = 答复
finding-page-close = 办结
finding-page-opened-by = 提出人 { $person }
finding-page-reply-of = 答复人 { $person }
finding-page-closed-by = 办结人 { $person }
finding-page-violated-rule = 违反的规则
finding-page-faults = 问题类型
finding-page-watch-at = 查看 { $position }
finding-page-risen-to = 已上报至
finding-page-reply-title = 答复问题
finding-page-send = 提交
finding-page-reply-text = 情况说明或整改措施
finding-page-close-title = 办结问题

## review.html

review-title = 审查 { $title }
review-progress = 样本 { $id }: { $reviewed } / { $total } 已审查
review-skip = 跳过
review-sample-purpose = 随机抽查 { $id }
review-recording = 录制
review-segment = 片段 { $number }
review-details-link = 详情、保全和保管记录
review-moments-to-check = 重点时刻
review-other-segment = 中断另一侧的片段
review-related-evidence = 相关证据
review-your-verdict = 审查结论
review-tick-faults = 勾选发现的问题
review-finding = 问题
review-what-happened = 问题描述
review-responsible = 整改责任人
review-responsible-hint = 留空则为第一名执法人员
review-record-finding-then-next = 记录问题，下一条
review-record-finding = 记录问题
review-no-faults-then-next = 无问题，下一条
review-no-faults = 无问题
review-unwatched = 未能观看的录像不能判为无问题。请用其他程序打开，或记录问题。
review-needs-another = 须由他人审查：审查人须有该部门的权限，且未参与该项执法。

## reviews.html

reviews-title = 抽查
reviews-draw-sample = 随机抽取
reviews-random-samples = 随机样本
reviews-no-samples = 还没有样本。审查员随机抽取后，即可逐条审查其中的录像。
reviews-sample = 样本
reviews-drawn = 抽取
reviews-for-others = 须由他人审查： { $count }
reviews-older-samples = 更早的样本
reviews-all-findings = 全部问题
reviews-open-findings = 待整改的问题
reviews-no-findings = 没有您有权查看的问题。
reviews-finding = 编号
reviews-fault = 问题
reviews-risen-to = 已上报至 { $unit }
reviews-only-open-findings = 只看待整改的问题
reviews-include-closed-findings = 包括已办结的问题
reviews-draw-random-sample = 随机抽取样本
reviews-draw = 抽取
reviews-draw-hint = 从该期间封存的音像记录中抽取。任何人都无法左右结果；同一部门、同一期间您只能抽取一次。
reviews-last-month = 上月
reviews-this-month-until-now = 本月至今
reviews-last-quarter = 上季度
reviews-today-until-now = 今天至今
reviews-size-percent-or-count = 百分比（%）或数量
reviews-measured-in = 抽取方式
reviews-percent-rounded-up = 按百分比（向上取整）
reviews-recordings = 按条数
reviews-take-that-many = 抽取范围
reviews-in-total = 总体抽取
reviews-of-each-unit = 每个部门分别抽取
reviews-of-each-officer = 每名执法人员分别抽取

## sample.html

sample-title = 样本 { $id }
sample-nothing-waits = 此样本中没有需要您审查的录像。
sample-samples-and-findings = 样本与问题
sample-drawn = 已抽取
sample-how-it-was-drawn = 抽取依据
sample-drawn-by = 抽取人
sample-size = 数量
sample-seed = 随机种子
sample-seed-hint = 保管记录的根哈希，记录条数 { $size }

## statistics.html

statistics-assessment-report = 考核报告
statistics-highest = 最高
statistics-empty = 本期没有记录。
statistics-rates = 比率
statistics-counts = 数量
statistics-hint = 证据按封存时间计入期间。数字只包含您有权查看的记录，点击数字可查看明细。

## statistics_form.html

statistics-rows = 分组
statistics-show = 查询
