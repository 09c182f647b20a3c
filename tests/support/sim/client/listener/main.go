// Program listener stands in for ARC's listener: GitHub's own scale set client and its loop, which are the inside of
// the listener of ARC 0.14, with the configuration file, the exit codes and the last line of the log that ARC's has, and
// what it writes into its cluster: how many runners its EphemeralRunnerSet is to have, and which job a runner has.
//
// It reads the file that LISTENER_CONFIG_PATH names, as ARC's controller writes it. The cluster is found as in a pod, by
// KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT; SERVICE_ACCOUNT names the folder with token and ca.crt.
package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/actions/scaleset"
	"github.com/actions/scaleset/listener"
)

type configuration struct {
	ConfigureURL      string `json:"configure_url"`
	Token             string `json:"github_token"`
	AppID             string `json:"github_app_id"`
	AppInstallationID int64  `json:"github_app_installation_id"`
	AppPrivateKey     string `json:"github_app_private_key"`
	Namespace         string `json:"ephemeral_runner_set_namespace"`
	RunnerSet         string `json:"ephemeral_runner_set_name"`
	MinRunners        int    `json:"min_runners"`
	MaxRunners        int    `json:"max_runners"`
	ScaleSetID        int    `json:"runner_scale_set_id"`
	ScaleSetName      string `json:"runner_scale_set_name"`
}

func read(path string) (*configuration, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var found configuration
	if err := json.Unmarshal(text, &found); err != nil {
		return nil, err
	}
	if found.ConfigureURL == "" || found.ScaleSetID == 0 || (found.Token == "" && found.AppID == "") {
		return nil, fmt.Errorf("%s: configure_url, runner_scale_set_id and credentials are needed", path)
	}
	return &found, nil
}

func (c *configuration) client(logger *slog.Logger) (*scaleset.Client, error) {
	info := scaleset.SystemInfo{System: "stand-in", Version: "0", CommitSHA: "none", ScaleSetID: c.ScaleSetID, Subsystem: "listener"}
	if c.AppID != "" {
		app := scaleset.GitHubAppAuth{ClientID: c.AppID, InstallationID: c.AppInstallationID, PrivateKey: c.AppPrivateKey}
		config := scaleset.ClientWithGitHubAppConfig{GitHubConfigURL: c.ConfigureURL, GitHubAppAuth: app, SystemInfo: info}
		return scaleset.NewClientWithGitHubApp(config, scaleset.WithLogger(logger))
	}
	config := scaleset.NewClientWithPersonalAccessTokenConfig{
		GitHubConfigURL: c.ConfigureURL, PersonalAccessToken: c.Token, SystemInfo: info,
	}
	return scaleset.NewClientWithPersonalAccessToken(config, scaleset.WithLogger(logger))
}

type cluster struct {
	url    string
	token  string
	client *http.Client
}

func inside() (*cluster, error) {
	host, port := os.Getenv("KUBERNETES_SERVICE_HOST"), os.Getenv("KUBERNETES_SERVICE_PORT")
	if host == "" || port == "" {
		return nil, nil
	}
	folder := os.Getenv("SERVICE_ACCOUNT")
	if folder == "" {
		folder = "/var/run/secrets/kubernetes.io/serviceaccount"
	}
	token, err := os.ReadFile(filepath.Join(folder, "token"))
	if err != nil {
		return nil, err
	}
	authority, err := os.ReadFile(filepath.Join(folder, "ca.crt"))
	if err != nil {
		return nil, err
	}
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(authority)
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: trusted}}
	return &cluster{
		url:    "https://" + net.JoinHostPort(host, port),
		token:  string(bytes.TrimSpace(token)),
		client: &http.Client{Transport: transport, Timeout: 30 * time.Second},
	}, nil
}

// patch changes an object of ARC in the cluster; what names the kind and the object.
func (c *cluster) patch(ctx context.Context, namespace, what string, change any) error {
	body, err := json.Marshal(change)
	if err != nil {
		return err
	}
	url := fmt.Sprintf("%s/apis/actions.github.com/v1alpha1/namespaces/%s/%s", c.url, namespace, what)
	request, err := http.NewRequestWithContext(ctx, http.MethodPatch, url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+c.token)
	request.Header.Set("Content-Type", "application/merge-patch+json")
	answer, err := c.client.Do(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode >= 300 {
		text, _ := io.ReadAll(io.LimitReader(answer.Body, 500))
		return fmt.Errorf("%s %s", answer.Status, text)
	}
	return nil
}

type scaler struct {
	config  *configuration
	cluster *cluster
	logger  *slog.Logger
	patches int
	last    int
	// Whether jobs have started or ended since the last count.
	dirty bool
}

func (s *scaler) HandleJobStarted(ctx context.Context, job *scaleset.JobStarted) error {
	s.logger.Info("Job started", "runner", job.RunnerName)
	s.dirty = true
	if s.cluster == nil {
		return nil
	}
	status := map[string]any{
		"jobRequestId":      job.RunnerRequestID,
		"jobId":             job.JobID,
		"jobRepositoryName": job.OwnerName + "/" + job.RepositoryName,
		"workflowRunId":     job.WorkflowRunID,
		"jobWorkflowRef":    job.JobWorkflowRef,
		"jobDisplayName":    job.JobDisplayName,
	}
	what := "ephemeralrunners/" + job.RunnerName + "/status"
	if err := s.cluster.patch(ctx, s.config.Namespace, what, map[string]any{"status": status}); err != nil {
		// ARC's goes on where the runner is gone, and ends where the cluster does not answer.
		s.logger.Info("Runner not updated", "runner", job.RunnerName, "error", err)
	}
	return nil
}

func (s *scaler) HandleJobCompleted(_ context.Context, job *scaleset.JobCompleted) error {
	s.logger.Info("Job completed", "result", job.Result)
	s.dirty = true
	return nil
}

func (s *scaler) HandleDesiredRunnerCount(ctx context.Context, assigned int) (int, error) {
	wanted := min(s.config.MinRunners+assigned, s.config.MaxRunners)
	s.patches++
	patch := s.patches
	if !s.dirty && wanted == s.last && wanted == s.config.MinRunners {
		// At rest, patch 0 lets the controller remove runners that are too many.
		patch = 0
	}
	s.last, s.dirty = wanted, false
	s.logger.Info("Calculated target runner count", "assigned job", assigned, "decision", wanted)
	if s.cluster == nil {
		return wanted, nil
	}
	change := map[string]any{"spec": map[string]int{"replicas": wanted, "patchID": patch}}
	if err := s.cluster.patch(ctx, s.config.Namespace, "ephemeralrunnersets/"+s.config.RunnerSet, change); err != nil {
		return 0, fmt.Errorf("could not patch ephemeral runner set %s: %w", s.config.RunnerSet, err)
	}
	return wanted, nil
}

func run(ctx context.Context, config *configuration) error {
	logger := slog.New(slog.NewTextHandler(os.Stdout, &slog.HandlerOptions{AddSource: true, Level: slog.LevelDebug}))
	client, err := config.client(logger)
	if err != nil {
		return fmt.Errorf("failed to create actions client: %w", err)
	}
	owner, err := os.Hostname()
	if err != nil {
		return err
	}
	session, err := client.MessageSessionClient(ctx, config.ScaleSetID, owner, scaleset.WithLogger(logger))
	if err != nil {
		return fmt.Errorf("failed to create actions message session client: %w", err)
	}
	defer func() {
		if err := session.Close(context.Background()); err != nil {
			logger.Error("Failed to close session client", "error", err)
		}
	}()
	where, err := inside()
	if err != nil {
		return fmt.Errorf("failed to find the cluster: %w", err)
	}
	listen, err := listener.New(session, listener.Config{
		ScaleSetID: config.ScaleSetID,
		MaxRunners: config.MaxRunners,
		Logger:     logger.With("component", "listener"),
	})
	if err != nil {
		return err
	}
	logger.Info("Starting listener")
	return listen.Run(ctx, &scaler{config: config, cluster: where, logger: logger, patches: -1, last: -1})
}

func main() {
	config, err := read(os.Getenv("LISTENER_CONFIG_PATH"))
	if err != nil {
		log.Printf("Failed to read config: %v", err)
		os.Exit(1)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, config); err != nil {
		log.Printf("Application returned an error: %v", err)
		os.Exit(1)
	}
}
