package scrape_test

import (
	"math"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// What benchmarks, solvers, simulations and statistics print.
func TestScannerReadsWhatOtherProgramsPrint(t *testing.T) {
	for _, tc := range []struct {
		program, metric string
		want            []float64
		lines           string
	}{
		{"python -m timeit", "best of 5", []float64{353}, "1000 loops, best of 5: 353 nsec per loop\n"},
		{"go test -bench, several benchmarks", "ns/op", []float64{73226}, `
BenchmarkSortInt1K          	   19392	     73226 ns/op
BenchmarkSortInt1K_Sorted   	  265712	      3955 ns/op
PASS
`},
		{"cargo bench", "ns/iter", []float64{1234.5}, `
test bench_small ... bench:       1,234.50 ns/iter (+/- 12.30)
test bench_large ... bench:      91,234.50 ns/iter (+/- 212.30)
`},
		{"JMH", "Score", []float64{4.505}, `
Benchmark    Mode  Cnt  Score   Error  Units
Sort.small   avgt    2  4.505 ± 0.120  us/op
`},
		{"JMH, its result behind the iterations", "us/op", []float64{4.498, 4.512}, `
Iteration   1: 4.498 us/op
Iteration   2: 4.512 us/op
  4.505 ±(99.9%) 0.120 us/op [Average]
`},
		{"Google Benchmark", "CPU", []float64{17636}, `
-----------------------------------------------------------------------
Benchmark             Time             CPU   Iterations UserCounters...
-----------------------------------------------------------------------
BM_Sort/1000      54910 ns        17636 ns         7983 items_per_second=56.7013M/s
`},
		{"pytest-benchmark", "Mean", []float64{18.9249}, `
--------------------------- benchmark: 2 tests ----------------------
Name (time in us)          Min                   Mean            Rounds
---------------------------------------------------------------------
test_sort               7.3640 (1.0)          18.9249 (1.0)        8841
test_sum              590.9870 (80.25)     1,193.7488 (63.08)       141
---------------------------------------------------------------------
`},
		{"hyperfine, two commands", "Time", []float64{104.6}, `
Benchmark 1: sleep 0.1
  Time (mean ± σ):     104.6 ms ±   5.5 ms    [User: 1.3 ms, System: 0.0 ms]
  Range (min … max):    98.8 ms … 109.8 ms    3 runs
Benchmark 2: sleep 0.2
  Time (mean ± σ):     199.3 ms ±   6.9 ms    [User: 0.7 ms, System: 0.3 ms]
`},
		{"zstd -b, two speeds on a line that is drawn again", "MB/s", []float64{50.7, 50.7, 65.1}, "|-train.txt  : 37000 ->  6383 (x5.797),   50.7 MB/s \r|-train.txt  : 37000 ->  6383 (x5.797),   50.7 MB/s,  126.5 MB/s \r/-train.txt  : 37000 ->  6383 (x5.797),   65.1 MB/s,  133.5 MB/s \n"},
		{"ApacheBench", "Time per request", []float64{8.234}, `
Requests per second:    485.77 [#/sec] (mean)
Time per request:       8.234 [ms] (mean)
Time per request:       2.059 [ms] (mean, across all concurrent requests)
`},
		{"wrk", "Latency", []float64{5.8}, `
  Thread Stats   Avg      Stdev     Max   +/- Stdev
    Latency     5.80ms   10.78ms  86.89ms   92.65%
`},
		{"fio", "clat", []float64{89.44}, `
  read: IOPS=10.5k, BW=41.0MiB/s (43.0MB/s)(8192KiB/195msec)
    clat (usec): min=30, max=25070, avg=89.44, stdev=710.54
     lat (usec): min=30, max=25071, avg=89.60, stdev=710.58
`},
		{"sysbench", "events per second", []float64{572.01}, "CPU speed:\n    events per second:   572.01\n"},
		{"ffmpeg's SSIM", "SSIM", []float64{0.634812}, "[Parsed_ssim_0 @ 0x563e] SSIM R:0.646518 (4.516329) G:0.638286 (4.416349) B:0.619632 (4.197964) All:0.634812 (4.374838)\n"},
		{"ffmpeg's PSNR", "psnr", []float64{36.343086}, "[Parsed_psnr_0 @ 0x5601] PSNR r:36.336672 g:36.314434 b:36.378395 average:36.343086 min:36.335989 max:36.349636\n"},
		{"LAMMPS", "TotEng", []float64{-2.2909462, -2.2989247}, `
Step Temp E_pair E_mol TotEng Press 
       0            3   -6.7733681            0   -2.2909462   -3.7126102 
      50    1.6483501   -4.7617915            0   -2.2989247    5.8464466 
Loop time of 0.0931437 on 1 procs for 200 steps with 256 atoms
`},
		{"GROMACS", "ns/day", []float64{598.3}, `
                 (ns/day)    (hour/ns)
Performance:      598.300        0.040
`},
		{"SCIP, the table of its progress", "primalbound", []float64{613, 1093}, `
 time | node  | left  |mem/heur|  dualbound   | primalbound  |  gap   | compl. 
p 0.0s|     1 |     0 |   locks| 2.070000e+03 | 6.130000e+02 | 237.68%| unknown
r 0.0s|     1 |     0 |rounding| 1.110220e+03 | 1.093000e+03 |   1.58%| unknown
`},
		{"Gurobi, bounds on the way", "objective", []float64{1093}, `
Found heuristic solution: objective 772.0000000
Root relaxation: objective 1.110220e+03, 10 iterations, 0.00 seconds (0.00 work units)
Best objective 1.093000000000e+03, best bound 1.093000000000e+03, gap 0.0000%
`},
		{"Gurobi, the objective of a node of its search", "obj", []float64{34}, `
Found heuristic solution: objective 41.0000000
    Nodes    |    Current Node    |     Objective Bounds      |     Work
 Expl Unexpl |  Obj  Depth IntInf | Incumbent    BestBd   Gap | It/Node Time
     0     0   29.50000    0    4   41.00000   29.50000  28.0%     -    0s
H    0     0                      34.0000000   30.25000  11.0%     -    0s
Best objective 3.400000000000e+01, best bound 3.400000000000e+01, gap 0.0000%
`},
		{"Gurobi, no solution", "objective", []float64{math.NaN()}, "Root relaxation: objective 1.500000e+03, 9 iterations\nBest objective -, best bound 1.400000000000e+03, gap -\n"},
		{"Gurobi", "Best objective", []float64{1093}, "Best objective 1.093000000000e+03, best bound 1.093000000000e+03, gap 0.0000%\n"},
		{"OpenFOAM, a solver for each field in each time step", "Initial residual", []float64{0.8, 0.04}, `
Time = 0.5

smoothSolver:  Solving for Ux, Initial residual = 0.8, Final residual = 2e-06, No Iterations 3
smoothSolver:  Solving for Uy, Initial residual = 0.3, Final residual = 1e-07, No Iterations 3
GAMG:  Solving for p, Initial residual = 0.9, Final residual = 0.02, No Iterations 5
Time = 1

smoothSolver:  Solving for Ux, Initial residual = 0.04, Final residual = 3e-07, No Iterations 2
smoothSolver:  Solving for Uy, Initial residual = 0.01, Final residual = 1e-08, No Iterations 2
GAMG:  Solving for p, Initial residual = 0.2, Final residual = 0.01, No Iterations 4
`},
		{"llama.cpp, a unit on lines about several things", "tokens per second", []float64{76.1}, `
print_timings: prompt eval time =   210.25 ms /    16 tokens (   13.14 ms per token,    76.10 tokens per second)
print_timings:        eval time =   900.50 ms /    30 runs   (   30.02 ms per token,    33.31 tokens per second)
`},
		{"several things in each epoch", "loss", []float64{0.5, 0.3}, "Epoch 1\nmodel: A, loss: 0.5\nmodel: B, loss: 0.9\nEpoch 2\nmodel: A, loss: 0.3\nmodel: B, loss: 0.8\n"},
		{"words that change from epoch to epoch", "loss", []float64{0.5, 0.3}, "epoch 1, saved: yes, loss: 0.5\nepoch 2, saved: no, loss: 0.3\n"},
		{"x264, the speed so far and in the end", "kb/s", []float64{512.25}, "[4.0%] 2/50 frames, 31.05 fps, 1900.50 kb/s, eta 0:00:01\r[100.0%] 50/50 frames, 61.10 fps, 530.75 kb/s, eta 0:00:00\rencoded 50 frames, 61.00 fps, 512.25 kb/s\n"},
		{"pngquant, a name behind an ellipsis", "MSE", []float64{12.5}, "mapped image to new colors...MSE=12.500 (Q=80)\n"},
		{"IQ-TREE, better and better", "log-likelihood", []float64{-310.5, -302.25, -301}, `
1. Initial log-likelihood: -350.125
Optimal log-likelihood: -310.500
Log-likelihood of BIONJ tree: -309.750
UPDATE BEST LOG-LIKELIHOOD: -302.250
Optimal log-likelihood: -301.000
`},
		{"stress-ng, a table behind a logger's name, with units below its headings", "bogo ops/s", []float64{310.25}, `
stress: metrc: [77] stressor       bogo ops real time  usr time  sys time   bogo ops/s     bogo ops/s
stress: metrc: [77]                           (secs)    (secs)    (secs)   (real time) (usr+sys time)
stress: metrc: [77] cpu                 620      2.00      1.55      0.00       310.25         400.00
`},
		{"YOLO, values of one digit", "mAP50-95", []float64{0}, `
                 Class     Images  Instances      Box(P          R      mAP50  mAP50-95): 100% ━━━━━━━━━━━━ 1/1 3.0it/s 0.3s
                   all          6          6          0          0          0          0
`},
		{"CBC", "Objective value", []float64{23}, "Objective value:                23.00000000\nEnumerated nodes:               0\n"},
		{"HiGHS", "Gap", []float64{0}, "  Primal bound      1093\n  Gap               0% (tolerance: 0.01%)\n"},
		{"Stata", "R-squared", []float64{0.6627}, `
       Model |   1619.2877         2  809.643849   Prob > F        =    0.0000
    Residual |  824.171761        71   11.608053   R-squared       =    0.6627
-------------+----------------------------------   Adj R-squared   =    0.6532
       Total |  2443.45946        73  33.4720474   Root MSE        =    3.4071
`},
		{"statsmodels", "R-squared", []float64{0.944}, `
Dep. Variable:                      y   R-squared:                       0.944
Model:                            OLS   Adj. R-squared:                  0.942
`},
		{"R's summary of a linear model", "Adjusted R-squared", []float64{0.8148}, "Multiple R-squared:  0.8268,	Adjusted R-squared:  0.8148 \n"},
		{"R's caret", "RMSE", []float64{2.632444}, "  RMSE      Rsquared   MAE     \n  2.632444  0.8830912  2.149888\n"},
		{"GridSearchCV: the best of all, not a fold", "score", []float64{0.966}, `
[CV 1/3] END ..................C=0.1, gamma=0.1;, score=0.920 total time=   0.0s
[CV 2/3] END ..................C=0.1, gamma=0.1;, score=0.980 total time=   0.1s
Best score: 0.966
`},
		{"Vowpal Wabbit", "loss", []float64{0.513461}, `
average  since         example        example        current        current  current
loss     last          counter         weight          label        predict features
0.632957 0.632957           20           20.0         1.0000         0.9774        3
finished run
average loss = 0.513461
`},
		{"CatBoost", "bestTest", []float64{0.9974842767}, "29:\ttest: 0.9974843\tbest: 0.9974843 (28)\ttotal: 1.16s\tremaining: 0us\n\nbestTest = 0.9974842767\nbestIteration = 28\n"},
		{"fairseq", "loss", []float64{7.521, 6.521}, `
2026-03-01 12:00:10 | INFO | train_inner | epoch 001:    100 / 1120 loss=11.214, nll_loss=10.9, ppl=1911.12, wps=31211.1, num_updates=100
2026-03-01 12:01:20 | INFO | valid | epoch 001 | valid on 'valid' subset | loss 7.521 | nll_loss 6.233 | ppl 75.21 | num_updates 1120
2026-03-01 12:01:21 | INFO | train | epoch 001 | loss 9.012 | nll_loss 8.333 | ppl 322.5 | wps 31000 | num_updates 1120
2026-03-01 12:03:20 | INFO | valid | epoch 002 | valid on 'valid' subset | loss 6.521 | nll_loss 5.233 | ppl 37.61 | num_updates 2240
`},
		{"Accelerate's examples", "f1", []float64{0.857, 0.897}, "epoch 0: {'accuracy': 0.784, 'f1': 0.857}\nepoch 1: {'accuracy': 0.852, 'f1': 0.897}\n"},

		{"Lightning, two sets of data", "test_acc", []float64{0.98}, `
┃        Test metric        ┃       DataLoader 0        ┃       DataLoader 1        ┃
│         test_acc          │           0.98            │           0.88            │
`},
		{"Ray Tune, a table in a frame", "mean_accuracy", []float64{0.9012}, `
╭─────────────────────────────────────────────────────────────────────────╮
│ Trial name    status       lr   iter   total time (s)   mean_accuracy │
├─────────────────────────────────────────────────────────────────────────┤
│ train_1       TERMINATED   0.1     10          12.31           0.9012 │
╰─────────────────────────────────────────────────────────────────────────╯
`},
		{"MATLAB", "ValidationAccuracy", []float64{26.5, 71}, `
|  Epoch  |  Iteration  |  Time Elapsed  |  Mini-batch  |  Validation  |
|         |             |   (hh:mm:ss)   |   Accuracy   |   Accuracy   |
|       1 |           1 |       00:00:01 |       31.25% |       26.50% |
|       2 |          50 |       00:00:04 |       98.00% |       71.00% |
`},
		{"Surprise, the mean of the folds", "RMSE", []float64{0.934}, `
                  Fold 1  Fold 2  Mean    Std     
RMSE (testset)    0.931   0.937   0.934   0.003   
Fit time          6.53    7.11    6.40    1.23    
`},
		{"sets of data in the middle of a line", "error", []float64{14.09, 4.09}, `
eval: split train. loss 4.07e-01. error 20.62%. misses: 45
eval: split test . loss 2.80e-01. error 14.09%. misses: 82
eval: split train. loss 4.07e-02. error 2.62%. misses: 9
eval: split test . loss 2.80e-02. error 4.09%. misses: 22
`},
		{"phases behind the numbers", "accuracy", []float64{0.8, 0.85}, "Epoch 0 accuracy: 0.9 (train), 0.8 (test)\nEpoch 1 accuracy: 0.95 (train), 0.85 (test)\n"},
		{"phases before the numbers", "MSE", []float64{0.12}, "MSE train: 0.03, test: 0.12\n"},
		{"one of these phases", "test_mse", []float64{0.12}, "MSE train: 0.03, val: 0.11, test: 0.12\n"},
		{"a phase of the next name", "loss", []float64{0.5}, "loss 0.5 test acc 0.8\n"},
		{"titles that end with the data", "accuracy", []float64{0.8}, `
Performance on the training data
--------------------------------
accuracy: 0.99

Performance on the test data
----------------------------
accuracy: 0.8
`},
		{"DARTS, the time of day before the name", "valid_acc", []float64{55.2}, "01/01 10:00:00 AM valid_acc 55.2\n"},
		{"sentence-transformers, titles with the time", "Spearman", []float64{0.86, 0.87}, `
10:00:00 - Evaluating the model on the sts-dev dataset in epoch 0 after 100 steps:
10:00:00 - Cosine-Similarity :	Pearson: 0.8500	Spearman: 0.8600
10:00:00 - Evaluating the model on the sts-dev dataset in epoch 1 after 100 steps:
10:00:00 - Cosine-Similarity :	Pearson: 0.8600	Spearman: 0.8700
10:00:00 - Evaluating the model on the sts-test dataset:
10:00:00 - Cosine-Similarity :	Pearson: 0.8100	Spearman: 0.8200
`},
		{"a sentence with a percentage", "accuracy", []float64{82}, "The accuracy is 82%\n"},
		{"AutoDock Vina, lines between the headings only", "affinity", []float64{-7.321, -7.104}, `
mode |   affinity | dist from best mode
     | (kcal/mol) | rmsd l.b.| rmsd u.b.
-----+------------+----------+----------
   1       -7.321          0          0
   2       -7.104      1.214      2.315
`},
		{"CRFsuite, folds in titles", "Item accuracy", []float64{0.9}, "===== Cross validation (1/3) =====\nItem accuracy: 216 / 240 (0.9000)\n===== Cross validation (2/3) =====\nItem accuracy: 210 / 240 (0.8750)\n"},
		{"scikit-learn's report, asked for f1", "f1", []float64{0.83}, `
              precision    recall  f1-score   support

           0       0.90      0.80      0.85        10
           1       0.80      0.90      0.81        10

    accuracy                           0.85        20
   macro avg       0.85      0.85      0.83        20
weighted avg       0.85      0.85      0.84        20
`},
		{"the word score", "accuracy", []float64{0.8}, "accuracy_score: 0.8\n"},
		{"an arrow", "accuracy", []float64{0.8}, "Accuracy → 0.8\n"},
		{"a row of dots", "accuracy", []float64{0.8}, "Accuracy ....... 0.8\n"},
		{"cutadapt, a share that shows what the comma means", "Reads with adapters", []float64{2477}, "Reads with adapters:                     2,477 (41.3%)\n"},
		{"csso, spaces between thousands", "Compressed", []float64{32106}, "Compressed: 32 106 bytes (54%)\n"},
		{"autocannon, quantiles beside the mean", "latency", []float64{14.54}, `
┌─────────┬──────┬───────┬───────┬───────┬──────────┬──────────┬────────┐
│ Stat    │ 2.5% │ 50%   │ 97.5% │ 99%   │ Avg      │ Stdev    │ Max    │
├─────────┼──────┼───────┼───────┼───────┼──────────┼──────────┼────────┤
│ Latency │ 1 ms │ 12 ms │ 34 ms │ 43 ms │ 14.54 ms │ 13.47 ms │ 212 ms │
└─────────┴──────┴───────┴───────┴───────┴──────────┴──────────┴────────┘
`},
		{"Z3, a total beside the name", "time", []float64{0.06}, " :time                      0.06\n :total-time                0.04)\n"},
		{"CBC, no solution", "objective", []float64{math.NaN()}, "Cbc0005I Partial search - best objective 1e+50 (best possible -1567.0901), took 2 iterations\n"},
		{"R, a table in two parts", "ACF1", []float64{0.68}, `
                     ME     RMSE
Training set  0.7145335 12.87325
Test set     29.9147074 41.55937
                  ACF1 Theil's U
Training set      0.70        NA
Test set          0.68 0.7646163
`},
		{"a value in a sentence", "accuracy", []float64{0.93}, "Done, with an accuracy of 0.93\n"},
		{"a title behind other words", "loss", []float64{0.5}, "Results for the train split: loss 0.3\nResults for the test split: loss 0.5\n"},
		{"dots", "loss", []float64{0.8}, "Training... loss 0.4\nValidating... loss 0.8\n"},
		{"steps between name and value", "MRR", []float64{0.1, 0.3}, `
2026-01-01 10:00:00,123 INFO     Valid MRR at step 0: 0.1
2026-01-01 10:00:02,123 INFO     Training average loss at step 100: 0.5
2026-01-01 10:00:05,123 INFO     Valid MRR at step 100: 0.3
`},
		{"a fraction with spaces", "item accuracy", []float64{0.9}, "Item accuracy: 216 / 240 (0.9000)\n"},
		{"a sentence", "accuracy", []float64{0.9}, "The accuracy on the training data is 0.99.\nThe accuracy on the testing data is 0.9.\n"},
		{"objects that name their phase", "loss", []float64{0.95, 0.85}, `
{"mode": "train", "epoch": 1, "iter": 50, "lr": 0.01, "loss": 0.9}
{"mode": "val", "epoch": 1, "iter": 50, "lr": 0.01, "loss": 0.95}
{"mode": "train", "epoch": 2, "iter": 50, "lr": 0.01, "loss": 0.5}
{"mode": "val", "epoch": 2, "iter": 50, "lr": 0.01, "loss": 0.85}
`},
		{"values of two data sets in brackets", "NDCG@10", []float64{0.32, 0.33}, `
epoch:20, time: 30.1(s), valid (NDCG@10: 0.32, HR@10: 0.5), test (NDCG@10: 0.30, HR@10: 0.48)
epoch:40, time: 30.1(s), valid (NDCG@10: 0.33, HR@10: 0.5), test (NDCG@10: 0.34, HR@10: 0.48)
`},
		{"a mean beside a quantile", "latency", []float64{12.3}, "Average latency: 12.3 ms, p99 latency: 20.1 ms\n"},
		{"a score beside its average", "score", []float64{22, 32}, "Episode: 10, Score: 22.0, Average Score: 38.5\nEpisode: 20, Score: 32.0, Average Score: 48.5\n"},
		{"a range behind the name", "mAP", []float64{0.22}, "Epoch 1: mAP@0.5 = 0.41 mAP@0.5:0.95 = 0.22\n"},
		{"timm, without the word epoch", "Acc@1", []float64{11.1}, `
Train: 0 [  50/1251 (  4%)]  Loss: 6.85 (6.90)  Time: 1.1s
Test: [   0/48]  Time: 2.1 (2.1)  Loss:   4.5 (  4.5)  Acc@1:  10.1 ( 10.1)  Acc@5:  30.1 ( 30.1)
Test: [  48/48]  Time: 0.1 (0.2)  Loss:   4.4 (  4.45)  Acc@1:  12.1 ( 11.1)  Acc@5:  31.1 ( 30.5)
`},
		{"lm-evaluation-harness, a task", "arc_easy", []float64{0.512}, "|  Tasks  |Version|Filter|n-shot|Metric|   |Value |   |Stderr|\n|arc_easy |      1|none  |     0|acc   |↑  |0.5120|±  |0.0100|\n"},

		{"x264, frames of several types", "Avg QP", []float64{17, 17.47}, "frame I:1 Avg QP:17.00 size: 9188\nframe P:1 Avg QP:17.47 size: 3952\n"},
		{"fio, two latencies", "avg", []float64{81.69, 81.82}, "clat (usec): min=4, max=6576, avg=81.69\nlat (usec): min=4, max=6576, avg=81.82\n"},
		{"torchdiffeq, a total behind a line", "loss", []float64{0.7, 0.6}, "Iter 0020 | Total Loss 0.700000\nIter 0040 | Total Loss 0.600000\n"},
		{"bowtie2, the name behind the share", "overall alignment rate", []float64{99.35}, "    1987 (99.35%) aligned exactly 1 time\n99.35% overall alignment rate\n"},
		{"cd-hit, gaps around the number", "clusters", []float64{812}, "     2000  finished        812  clusters\n"},
		{"openssl speed, a heading that begins with a number", "1024 bytes", []float64{1045644270}, "type           1024 bytes\nAES-128-CBC    1045644.27k\n"},
		{"SVT-AV1, columns that tabs align", "Y-PSNR", []float64{53.41}, "\t\tAverage PSNR\t\t|\tOverall PSNR\nAverage QP\tY-PSNR\t\tU-PSNR\t\t|\tY-PSNR\t\tU-PSNR\n      30.63\t53.41 dB\t88.23 dB\t|\t51.84 dB\t88.23 dB\n"},
		{"HMMER, headings with one space and with more", "re/pos", []float64{0.931}, "# idx name                  nseq  alen  mlen eff_nseq re/pos description\n#---- -------------------- ----- ----- ----- -------- ------ -----------\n1     a                       12    60    60     2.10  0.931 \n"},
		{"SoX, gaps within the name", "RMS amplitude", []float64{0.015781}, "RMS     amplitude:     0.015781\n"},
		{"cjxl, a name in brackets behind the number", "bpp", []float64{0.571}, "Compressed to 4676 bytes (0.571 bpp).\n"},
		{"cwebp, the same on a line of its own", "bpp", []float64{1.15}, "Output: 3638 bytes\n           (1.15 bpp)\nblock count:  intra4:  0\n"},
		{"OSQP, its iterations are no results", "objective", []float64{1.88}, "iter   objective    pri res\n   1  -7.8808e-03   1.01e+00\n  50   1.8800e+00   1.91e-07\n\noptimal objective:    1.8800\n"},
		{"Ipopt, dots behind the name, and the same number twice", "Objective", []float64{17.25}, "Objective...............:   1.725e+01    1.725e+01\n"},
		{"OSU benchmarks, a unit in the heading", "latency", []float64{0.21, 0.23}, "# Size          Latency (us)\n0                       0.21\n1                       0.23\n"},
		{"llama-bench, two tests of one model", "t/s", []float64{51.23}, "| model    |  test |          t/s |\n| -------- | ----: | -----------: |\n| llama 7B | tg128 | 51.23 ± 0.12 |\n| llama 7B | pp512 | 11.23 ± 0.12 |\n"},
		{"POV-Ray, a time in words", "Trace Time", []float64{72.132, 3661}, "  Trace Time:       0 hours  1 minutes 12 seconds (72.132 seconds)\n  Trace Time:       1 hours  1 minutes  1 seconds\n"},
		{"glmnet, headings with one space between them", "Measure", []float64{7.051}, "    Lambda Index Measure    SE Nonzero\nmin   2.28    84   7.051 1.874      10\n1se  10.10    68   8.814 3.457      10\n"},
		{"lz4 -b, two speeds without spaces", "MB/s", []float64{5347.4, 5347.4}, "-text.txt : 702980 -> 21640 (32.485),5347.4 MB/s\r-text.txt : 702980 -> 21640 (32.485),5347.4 MB/s ,6386.9 MB/s\r"},
		{"s2c, a unit without a space", "MB/s", []float64{32.3, 336.5}, "Compressing... 702980 -> 181704 [25.85%]; 21ms, 32.3MB/s\nCompressing... 702980 -> 181704 [25.85%]; 2ms, 336.5MB/s\n"},
		{"gensim, a word before the unit", "words/s", []float64{120489}, "EPOCH 1: training on 27925 raw words (18186 effective words) took 0.2s, 120489 effective words/s\n"},
		{"gnuplot, a formula before the value", "rms of residuals", []float64{0.0771189}, "rms of residuals      (FIT_STDFIT) = sqrt(WSSR/ndf)    : 0.0771189\n"},
		{"oxipng, two sizes", "bytes", []float64{83601, 75166}, "Input size: 81.6 KiB (83601 bytes)\nOutput size: 73.4 KiB (75166 bytes)\n"},
		{"a number and nothing else", "value", []float64{0.105}, "0.105\n\n"},
		{"R, a number and nothing else", "value", []float64{0.105}, "[1] 0.105\n"},
		{"a number and then text", "value", nil, "12\nloading\n"},
		{"a pair on each line for each model", "accuracy", []float64{0.9, 0.8, 0.95}, "Model: A  Accuracy: 0.9\nModel: B  Accuracy: 0.8\nModel: C  Accuracy: 0.95\n"},
		{"a word that comes again is no subject", "loss", []float64{0.5, 0.6, 0.4}, "status: new  loss: 0.5\nstatus: old  loss: 0.6\nstatus: new  loss: 0.4\n"},
		{"two losses on a line", "loss", []float64{1.2, 1.3}, "Epoch 1 D loss: 0.5 G loss: 1.2\nEpoch 2 D loss: 0.4 G loss: 1.3\n"},
		{"the same with single spaces", "accuracy", []float64{0.9, 0.8}, "Model: A accuracy: 0.9\nModel: B accuracy: 0.8\n"},
		{"other pairs and units", "loss", []float64{0.5, 0.6, 0.4}, "saved=False loss: 0.5\nsaved=True loss: 0.6\nsaved=False loss: 0.4\n"},
		{"models as name=value are rows", "accuracy", []float64{0.9}, "model=A accuracy=0.9\nmodel=B accuracy=0.8\n"},
		{"titles for each model", "accuracy", []float64{0.93, 0.95}, "=== SVM ===\nAccuracy: 0.93\n=== KNN ===\nAccuracy: 0.95\n"},
		{"titles for folds", "accuracy", []float64{0.8}, "Fold 1\naccuracy: 0.8\nFold 2\naccuracy: 0.9\n"},
		{"folds with epochs, and their mean", "val_loss", []float64{0.65}, "Fold 1\nEpoch 1 val_loss: 0.8\nEpoch 2 val_loss: 0.7\nFold 2\nEpoch 1 val_loss: 0.6\nMean val_loss: 0.65\n"},
		{"parameters that change are no subject", "loss", []float64{0.5, 0.4}, "lr: 0.1 loss: 0.5\nlr: 0.01 loss: 0.4\n"},
		{"a step before a name with a slash", "train/loss", []float64{0.5}, "step 12 train/loss 0.5\n"},
		{"lines that name the data", "accuracy", []float64{0.98, 0.75}, "Evaluating on MNIST\naccuracy: 0.98\nEvaluating on CIFAR\naccuracy: 0.75\n"},
		{"a mean behind epochs", "loss", []float64{0.5, 0.4}, "Epoch 1 loss: 0.5\nEpoch 2 loss: 0.4\nAverage loss: 0.45\n"},
		{"another kind of loss", "loss", nil, "Train loss: 0.5\nloss 3 of 5 files\nloss"},
		{"units that change", "latency", []float64{350, 1500, 60500}, "latency: 350ms\nlatency: 1.5s\nlatency: 1m0.5s\n"},
		{"units of bytes", "speed", []float64{900, 1228.8}, "speed: 900 KiB/s\nspeed: 1.2 MiB/s\n"},
		{"thousands from the first value on", "IOPS", []float64{10500, 998}, "IOPS=10.5k, BW=41.0MiB/s\nIOPS=998, BW=3MiB/s\n"},
		{"a suffix without a unit", "IOPS", []float64{998, 10500}, "IOPS=998, BW=3MiB/s\nIOPS=10.5k, BW=41.0MiB/s\n"},
		{"a share and a percentage", "accuracy", []float64{0.84, 0.85}, "accuracy: 0.84\naccuracy: 85%\n"},
		{"units that stay", "latency", []float64{12, 9}, "latency: 12ms\nlatency: 9 ms\n"},
	} {
		t.Run(tc.program, func(t *testing.T) {
			got, _, _ := values(t, tc.metric, tc.lines)
			if diff := cmp.Diff(tc.want, got, equateNaN); diff != "" {
				t.Errorf("%s: values (-want +got):\n%s", tc.metric, diff)
			}
		})
	}
}
