package importer

import (
	"fmt"
	"strings"
	"testing"
)

func TestMetricsAreToldFromHyperparameters(t *testing.T) {
	table := "lr,loss_weight,grad_acc_steps,precision,cost,loss,train_size,train_loss,val_acc,val_kappa,test_acc,f1,val_loss\n"
	for i := range 4 {
		table += fmt.Sprintf("0.%d,0.%[1]d7,%[1]d,%d,%g,mse,0.8,0.3%[1]d,0.9%[1]d,0.5%[1]d,0.8%[1]d,0.7%[1]d,0.4%[1]d\n", i+1, 16<<(i%2), []float64{0.1, 10}[i/2])
	}
	const params = `{"cost":0.1,"grad_acc_steps":1,"loss":"mse","loss_weight":0.17,"lr":0.1,"precision":16,"train_size":0.8}`
	const ray = "loss,accuracy,timestamp,done,training_iteration,trial_id,time_this_iter_s,time_total_s,pid,hostname,config/lr,config/model/width,logdir\n" +
		"0.31,0.91,1767225600,True,5,a_0,1.5,7.5,411,node,0.1,64,a_0\n0.25,0.93,1767225610,True,5,a_1,1.4,7.1,412,node,0.01,32,a_1\n"
	for _, c := range []struct {
		text string
		o    Options
		want string
	}{
		{table, Options{Metrics: []string{"val_loss"}}, "t: minimize val_loss\nfinished " + params + " f1[0]=0.71 test_acc[0]=0.81 train_loss[0]=0.31 val_acc[0]=0.91 val_kappa[0]=0.51 val_loss"},
		{table, Options{Metrics: []string{"val_loss"}, Params: []string{"f1"}}, `{"cost":0.1,"f1":0.71,"grad_acc_steps":1,`},
		{table, Options{Metrics: []string{"val_loss"}, Params: []string{"lr"}}, `finished {"lr":0.1} `},
		{"opt/lr,train/loss,train/global_step\n0.1,0.53,400\n0.2,0.47,800\n", Options{Metrics: []string{"train/loss"}}, " train/global_step[0]=400"},
		{table, Options{}, "as in --metric val_acc;"},
		{ray, Options{Metrics: []string{"loss"}}, `finished {"lr":0.1,"model.width":64} accuracy[5]=0.91 loss[5]=0.31` + "\n"},
		{ray, Options{}, `finished {"lr":0.1,"model.width":64} accuracy[5]=0.91 loss[5]=0.31` + "\n"},
	} {
		if got := importText(t, c.o, "t", c.text); !strings.Contains(got, c.want) {
			t.Errorf("%v: got\n%s\nwant\n%s", c.o, got, c.want)
		}
	}
	if got := joinFirstNames(make([]string, 500)); !strings.HasSuffix(got, " and 470 more") {
		t.Errorf("a long list is %q", got)
	}
}
