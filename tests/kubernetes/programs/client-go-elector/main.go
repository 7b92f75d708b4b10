// The elector of client-go as a member of tests and benchmarks:
//
//	client-go-elector [flags] LEASE
//
// It writes the lines that bench/harness/member.py reads, and $KUBECONFIG says where the server is.
// It contends again after a loss, and releases the Lease at SIGTERM.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	coordination "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
)

var leading atomic.Int32

func now() int64 {
	var at unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &at)
	return at.Nano()
}

func begin(context.Context) {
	leading.Store(1)
	fmt.Printf("@leader %d 0\n", now())
}

func end() {
	if leading.Swap(0) == 1 {
		fmt.Printf("@defeated %d 0 ended\n", now())
	}
}

func answer() {
	for question := make([]byte, 1); ; {
		if _, err := os.Stdin.Read(question); err != nil {
			os.Exit(0) // the parent is gone
		}
		fmt.Printf("@answer %d %d\n", now(), leading.Load())
	}
}

func main() {
	duration := flag.Duration("lease", 15*time.Second, "LeaseDuration")
	deadline := flag.Duration("renew", 10*time.Second, "RenewDeadline")
	period := flag.Duration("retry", 2*time.Second, "RetryPeriod")
	namespace := flag.String("namespace", "default", "of the Lease")
	flag.Parse()
	config, err := clientcmd.BuildConfigFromFlags("", os.Getenv("KUBECONFIG"))
	if err != nil {
		log.Fatal(err)
	}

	// The work has to end before the Lease is released.
	life, stop := context.WithCancel(context.Background())
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM)
	go func() { <-signals; end(); stop() }()
	go answer()

	fmt.Println("@started")
	for life.Err() == nil {
		leaderelection.RunOrDie(life, leaderelection.LeaderElectionConfig{
			Lock: &resourcelock.LeaseLock{
				LeaseMeta:  meta.ObjectMeta{Namespace: *namespace, Name: flag.Arg(0)},
				Client:     coordination.NewForConfigOrDie(config),
				LockConfig: resourcelock.ResourceLockConfig{Identity: fmt.Sprint("go-", os.Getpid())},
			},
			LeaseDuration:   *duration,
			RenewDeadline:   *deadline,
			RetryPeriod:     *period,
			ReleaseOnCancel: true,
			Callbacks:       leaderelection.LeaderCallbacks{OnStartedLeading: begin, OnStoppedLeading: end},
		})
	}
}
