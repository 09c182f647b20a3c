{{- define "arc-monitor.name" -}}
{{- default .Chart.Name .Values.nameOverride | trunc 63 | trimSuffix "-" -}}
{{- end -}}

{{- define "arc-monitor.fullname" -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride | trunc 50 | trimSuffix "-" -}}
{{- else if contains (include "arc-monitor.name" .) .Release.Name -}}
{{- .Release.Name | trunc 50 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" .Release.Name (include "arc-monitor.name" .) | trunc 50 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}

{{- /* Merge a list of maps. Later values win. */ -}}
{{- define "arc-monitor.merged" -}}
{{- $merged := dict -}}
{{- range . -}}
{{- range $key, $value := . -}}{{- $_ := set $merged $key $value -}}{{- end -}}
{{- end -}}
{{- toYaml $merged -}}
{{- end -}}

{{- define "arc-monitor.releaseLabels" -}}
app.kubernetes.io/name: {{ include "arc-monitor.name" . }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}

{{- /* Selects the daemon's pods, but not the 'helm test' pod. Selectors and volume claims are immutable, so don't add labels here. */ -}}
{{- define "arc-monitor.selectorLabels" -}}
{{ include "arc-monitor.releaseLabels" . }}
app.kubernetes.io/component: daemon
{{- end -}}

{{- define "arc-monitor.labels" -}}
{{- include "arc-monitor.labelsWith" (list . dict) -}}
{{- end -}}

{{- /* Common labels plus extra ones. Takes the context and the extra labels. */ -}}
{{- define "arc-monitor.labelsWith" -}}
{{- $context := first . -}}
{{- $own := include "arc-monitor.releaseLabels" $context | fromYaml -}}
{{- $_ := set $own "app.kubernetes.io/version" $context.Chart.AppVersion -}}
{{- $_ := set $own "app.kubernetes.io/managed-by" $context.Release.Service -}}
{{- $_ := set $own "helm.sh/chart" (printf "%s-%s" $context.Chart.Name $context.Chart.Version | replace "+" "_") -}}
{{- include "arc-monitor.merged" (list $context.Values.commonLabels (last .) $own) -}}
{{- end -}}

{{- define "arc-monitor.serviceAccountName" -}}
{{- if .Values.serviceAccount.create -}}
{{- default (include "arc-monitor.fullname" .) .Values.serviceAccount.name -}}
{{- else -}}
{{- default "default" .Values.serviceAccount.name -}}
{{- end -}}
{{- end -}}

{{- define "arc-monitor.image" -}}
{{- if not .Values.image.repository -}}
{{- fail "image.repository is required because the project doesn't publish an image. Build one, push it to your registry (see docs/deploy.md), and set image.repository, for example to registry.example/arc-monitor" -}}
{{- end -}}
{{- $name := .Values.image.repository -}}
{{- with .Values.image.registry -}}{{- $name = printf "%s/%s" (trimSuffix "/" .) $name -}}{{- end -}}
{{- if .Values.image.digest -}}
{{- printf "%s@%s" $name .Values.image.digest -}}
{{- else -}}
{{- printf "%s:%s" $name (default .Chart.AppVersion .Values.image.tag) -}}
{{- end -}}
{{- end -}}

{{- /* "true" if the page is meant to be shared: a token, ingress, external Service or network policy is configured. */ -}}
{{- define "arc-monitor.sharesPage" -}}
{{- $web := get (default dict .Values.config) "web" | default dict -}}
{{- $shares := or $web.token_file (ne .Values.service.type "ClusterIP") (and .Values.networkPolicy.enabled .Values.networkPolicy.from) -}}
{{- if .Values.ingress.enabled -}}
{{- range .Values.ingress.hosts -}}{{- if eq (default "http" .port) "http" -}}{{- $shares = true -}}{{- end -}}{{- end -}}
{{- end -}}
{{- if $shares -}}true{{- end -}}
{{- end -}}

{{- /* The ConfigMap that the release currently uses. Empty without cluster access, as in 'helm template'. */ -}}
{{- define "arc-monitor.installedConfigMap" -}}
{{- $found := dict -}}
{{- range $kind := list "Deployment" "StatefulSet" -}}
{{- range $workload := (lookup "apps/v1" $kind $.Release.Namespace "").items -}}
{{- $labels := default dict $workload.metadata.labels -}}
{{- if and (eq (get $labels "app.kubernetes.io/instance") $.Release.Name) (eq (get $labels "app.kubernetes.io/managed-by") "Helm") (eq (get (default dict $workload.spec.selector.matchLabels) "app.kubernetes.io/component") "daemon") -}}
{{- range $volume := $workload.spec.template.spec.volumes -}}
{{- if and (eq $volume.name "config") $volume.configMap -}}
{{- $found = lookup "v1" "ConfigMap" $.Release.Namespace $volume.configMap.name -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toJson $found -}}
{{- end -}}

{{- /*
How access to the page is set: by the "values", or by the chart as "local" or "kept-open".
"kept-open" is for an installation that was open before the chart closed the page by default. The ConfigMap records the
result, so that the next upgrade can tell such an installation from one whose ingress or token has just been removed.
*/ -}}
{{- define "arc-monitor.access" -}}
{{- $web := get (default dict .Values.config) "web" | default dict -}}
{{- if or $web.open_to (eq (include "arc-monitor.sharesPage" .) "true") -}}
values
{{- else if .Release.IsUpgrade -}}
{{- $map := include "arc-monitor.installedConfigMap" . | fromJson -}}
{{- $text := dig "data" "config.yaml" "" $map -}}
{{- $before := default dict (fromYaml $text).web -}}
{{- $wasOpen := and $text (not $before.token_file) (ne (default "all" $before.open_to) "local") -}}
{{- $recorded := dig "metadata" "annotations" "arc-monitor/access" (ternary "kept-open" "values" (empty $before.open_to)) $map -}}
{{- if and $wasOpen (eq $recorded "kept-open") -}}kept-open{{- else -}}local{{- end -}}
{{- else -}}
local
{{- end -}}
{{- end -}}

{{- /* The daemon's configuration file. Separate from arc-monitor.config because it needs cluster lookups during an upgrade. */ -}}
{{- define "arc-monitor.configFile" -}}
{{- $config := include "arc-monitor.config" . | fromYaml -}}
{{- if eq (include "arc-monitor.access" .) "local" -}}
{{- $_ := set $config "web" (set (default dict $config.web) "open_to" "local") -}}
{{- end -}}
{{- toYaml $config -}}
{{- end -}}

{{- /* URL of the first Ingress host that serves the whole status page. Empty if there is none. */ -}}
{{- define "arc-monitor.ingressUrl" -}}
{{- $url := "" -}}
{{- range $entry := ternary .Values.ingress.hosts (list) .Values.ingress.enabled -}}
{{- $host := default "" $entry.host -}}
{{- if and (not $url) $host (not (contains "*" $host)) (eq (default "http" $entry.port) "http") (eq (default "/" $entry.path) "/") -}}
{{- $scheme := "http" -}}
{{- range $.Values.ingress.tls -}}
{{- if or (not .hosts) (has $host .hosts) (has (regexReplaceAll "^[^.]+" $host "*") .hosts) -}}{{- $scheme = "https" -}}{{- end -}}
{{- end -}}
{{- $url = printf "%s://%s" $scheme $host -}}
{{- end -}}
{{- end -}}
{{- $url -}}
{{- end -}}

{{- /* The configuration from the values. The store defaults to the release namespace. */ -}}
{{- define "arc-monitor.config" -}}
{{- $config := deepCopy (default dict .Values.config) -}}
{{- if not $config.store -}}
{{- /* Differs from the release name, so that tools that prune by app.kubernetes.io/instance leave the state alone. */ -}}
{{- $here := dict "namespace" .Release.Namespace "name" (printf "%s-state" (include "arc-monitor.fullname" .)) "in_cluster" true -}}
{{- $_ := set $config "store" (dict "kubernetes" $here) -}}
{{- end -}}
{{- if and .Values.persistence.enabled (not $config.recording) -}}
{{- $_ := set $config "recording" (dict "path" "/var/lib/arc-monitor/recording.db") -}}
{{- end -}}
{{- if and .Values.rbac.watchThisCluster (not $config.clusters) -}}
{{- $_ := set $config "clusters" (dict "this-cluster" (dict "in_cluster" true)) -}}
{{- end -}}
{{- with .Values.slackSecret -}}
{{- $notify := default dict $config.notify -}}
{{- $slack := dict "url_file" (printf "/etc/arc-monitor/secrets/%s/url" .) "digest" "09:00 UTC" -}}
{{- $_ := set $config "notify" (set $notify "slack" (include "arc-monitor.merged" (list $slack $notify.slack) | fromYaml)) -}}
{{- end -}}
{{- with $secret := .Values.githubSecret -}}
{{- range $config.github -}}{{- $_ := set . "token_file" (printf "/etc/arc-monitor/secrets/%s/token" $secret) -}}{{- end -}}
{{- end -}}
{{- $alertmanager := default dict $config.alertmanager -}}
{{- /* Values with pools may be older than this setting, and their alert routes depend on its default. */ -}}
{{- if not (or $config.pools (hasKey $alertmanager "incidents")) -}}
{{- $_ := set $config "alertmanager" (set $alertmanager "incidents" true) -}}
{{- end -}}
{{- $ingressUrl := include "arc-monitor.ingressUrl" . -}}
{{- /* With web.actions, page_url also puts links that approve switches into notifications. That is the operator's choice. */ -}}
{{- if and $ingressUrl (not $alertmanager.page_url) (not (default dict $config.web).actions) -}}
{{- $_ := set $config "alertmanager" (set $alertmanager "page_url" $ingressUrl) -}}
{{- end -}}
{{- toYaml $config -}}
{{- end -}}

{{- /* A section of the configuration; empty if it is not set. Takes the context and the section's name. */ -}}
{{- define "arc-monitor.section" -}}
{{- get (include "arc-monitor.config" (first .) | fromYaml) (last .) | default dict | toYaml -}}
{{- end -}}

{{- /* "true" if the state is kept in this cluster, using the pod's own service account. */ -}}
{{- define "arc-monitor.stateHere" -}}
{{- $store := include "arc-monitor.section" (list . "store") | fromYaml -}}
{{- if and $store.kubernetes $store.kubernetes.in_cluster -}}true{{- end -}}
{{- end -}}

{{- define "arc-monitor.watchesHere" -}}
{{- $found := dict -}}
{{- range $name, $cluster := include "arc-monitor.section" (list . "clusters") | fromYaml -}}
{{- if $cluster.in_cluster -}}{{- $_ := set $found "any" true -}}{{- end -}}
{{- end -}}
{{- if or $found.any .Values.rbac.watchThisCluster -}}true{{- end -}}
{{- end -}}

{{- /* "true" if the pod uses this cluster's API server. Only then is a service account token mounted. */ -}}
{{- define "arc-monitor.needsToken" -}}
{{- $moved := hasPrefix "kubernetes:" (default "" .Values.moveStoreFrom) -}}
{{- or $moved (eq (include "arc-monitor.stateHere" .) "true") (eq (include "arc-monitor.watchesHere" .) "true") -}}
{{- end -}}

{{- /* "true" if listener metrics are read through this cluster's API server. */ -}}
{{- define "arc-monitor.readsListenerMetrics" -}}
{{- $found := dict -}}
{{- range $name, $cluster := include "arc-monitor.section" (list . "clusters") | fromYaml -}}
{{- if and $cluster.in_cluster $cluster.listener_metrics -}}{{- $_ := set $found "any" true -}}{{- end -}}
{{- end -}}
{{- if $found.any -}}true{{- end -}}
{{- end -}}

{{- /* The port of an address that must be reachable from outside the pod. Takes the key, the address and the default port. */ -}}
{{- define "arc-monitor.portOf" -}}
{{- if regexMatch "^(127\\.|localhost:|\\[::1\\]:)" (lower .listen) -}}
{{- fail (printf "config.%s is %s, which is unreachable from outside the pod, even for kubelet probes. Use 0.0.0.0:%d" .key .listen .usual) -}}
{{- end -}}
{{- regexFind "[0-9]+$" .listen -}}
{{- end -}}

{{- define "arc-monitor.port" -}}
{{- $web := include "arc-monitor.section" (list . "web") | fromYaml -}}
{{- include "arc-monitor.portOf" (dict "key" "web.listen" "listen" (default "127.0.0.1:9630" $web.listen) "usual" 9630) -}}
{{- end -}}

{{- /* The dedicated metrics port. Empty if /metrics shares the status page's port. */ -}}
{{- define "arc-monitor.metricsPort" -}}
{{- $web := include "arc-monitor.section" (list . "web") | fromYaml -}}
{{- if $web.metrics_listen -}}
{{- include "arc-monitor.portOf" (dict "key" "web.metrics_listen" "listen" $web.metrics_listen "usual" 9632) -}}
{{- end -}}
{{- end -}}

{{- /* Base URL for dashboard links in the rules. Empty leaves them as paths. */ -}}
{{- define "arc-monitor.grafanaUrl" -}}
{{- $alertmanager := include "arc-monitor.section" (list . "alertmanager") | fromYaml -}}
{{- default "" $alertmanager.grafana_url | trimSuffix "/" -}}
{{- end -}}

{{/* A file of the chart, with its runbook links on the public status page if there is one. Arguments: root, path. */}}
{{- define "arc-monitor.withRunbooks" -}}
{{- $root := first . -}}
{{- $alertmanager := include "arc-monitor.section" (list $root "alertmanager") | fromYaml -}}
{{- $local := "http://localhost:9630" -}}
{{- $root.Files.Get (last .) | replace $local (coalesce $alertmanager.page_url (include "arc-monitor.ingressUrl" $root) $local | trimSuffix "/") -}}
{{- end -}}

{{- define "arc-monitor.scheme" -}}
{{- $web := include "arc-monitor.section" (list . "web") | fromYaml -}}
{{- ternary "HTTPS" "HTTP" (not (empty $web.tls)) -}}
{{- end -}}

{{- /* The webhook port. Empty if webhooks are disabled. */ -}}
{{- define "arc-monitor.webhookPort" -}}
{{- $webhook := include "arc-monitor.section" (list . "webhook") | fromYaml -}}
{{- if $webhook.secret_file -}}
{{- include "arc-monitor.portOf" (dict "key" "webhook.listen" "listen" (default "127.0.0.1:9631" $webhook.listen) "usual" 9631) -}}
{{- end -}}
{{- end -}}

{{- /* Validate the values. Each error is one line and includes the fix. */ -}}
{{- define "arc-monitor.refuse" -}}
{{- $config := default dict .Values.config -}}
{{- $store := include "arc-monitor.section" (list . "store") | fromYaml -}}
{{- if and .Values.existingConfigMap (not $config.store) -}}
{{- fail "config.store is required with existingConfigMap, because the chart can't read that ConfigMap. Copy its 'store' section to config.store. Without a store, the state is lost when the pod is replaced" -}}
{{- end -}}
{{- $web := default dict $config.web -}}
{{- if and $web.token_file (hasKey $web "open_paths") -}}
{{- range $path := list "/healthz" "/readyz" -}}
{{- if not (has $path $web.open_paths) -}}
{{- fail (printf "config.web.open_paths must include %s, because kubelet probes don't send a token" $path) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- if not .Values.existingConfigMap -}}
{{- if not (or $config.clusters .Values.rbac.watchThisCluster) -}}
{{- fail "config.clusters is empty. To monitor this cluster, set rbac.watchThisCluster to true. For other clusters, fill it in (see docs/deploy.md), or set existingConfigMap" -}}
{{- end -}}
{{- range $key := list "github" "clusters" -}}
{{- if and $config.pools (not (get $config $key)) -}}
{{- fail (printf "config.%s is empty, but config.pools needs it. Fill it in (see config.example.yaml)" $key) -}}
{{- end -}}
{{- end -}}
{{- $slack := (default dict $config.notify).slack -}}
{{- if and (kindIs "map" $slack) (not .Values.slackSecret) (not (default dict $slack).url_file) -}}
{{- fail "config.notify.slack has no url_file. Set it, or set slackSecret" -}}
{{- end -}}
{{- if and .Values.githubSecret (ne (len (default dict $config.github)) 1) -}}
{{- fail "githubSecret needs exactly one connection, which says where the token may be sent. For example, set config.github.acme.url to https://github.com/acme" -}}
{{- end -}}
{{- else if or .Values.slackSecret .Values.githubSecret -}}
{{- fail "slackSecret and githubSecret can't be combined with existingConfigMap. List the Secrets in existingSecrets, and name their files in that ConfigMap" -}}
{{- end -}}
{{- if and (gt (int .Values.replicas) 1) $store.sqlite -}}
{{- fail (printf "replicas is %d, but config.store.sqlite supports only one replica. Remove config.store to keep the state in Kubernetes, or set replicas to 1" (int .Values.replicas)) -}}
{{- end -}}
{{- if and (gt (int .Values.replicas) 1) .Values.persistence.existingClaim -}}
{{- fail (printf "replicas is %d, but persistence.existingClaim supports only one replica. Remove it so that each replica gets its own volume" (int .Values.replicas)) -}}
{{- end -}}
{{- if and $store.sqlite (not .Values.persistence.enabled) -}}
{{- fail "config.store.sqlite needs a persistent volume. Set persistence.enabled to true, or remove config.store to keep the state in Kubernetes" -}}
{{- end -}}
{{- if and $store.sqlite (not (hasPrefix "/var/lib/arc-monitor/" $store.sqlite)) -}}
{{- fail (printf "config.store.sqlite is %s, which is not on the persistent volume. Use a path under /var/lib/arc-monitor/" $store.sqlite) -}}
{{- end -}}
{{- if and (hasPrefix "/" (default "" .Values.moveStoreFrom)) (not .Values.persistence.enabled) -}}
{{- fail (printf "moveStoreFrom is %s, which is on this release's volume. Keep persistence.enabled set to true until the state has been moved" .Values.moveStoreFrom) -}}
{{- end -}}
{{- if .Release.IsUpgrade -}}
{{- include "arc-monitor.refuseUpgrade" . -}}
{{- end -}}
{{- end -}}

{{- /* A store's location, in the format of 'arc-monitor store copy'. */ -}}
{{- define "arc-monitor.storeName" -}}
{{- if .kubernetes -}}
kubernetes:{{ .kubernetes.namespace }}/{{ default "arc-monitor" .kubernetes.name }}
{{- else -}}
{{- default "/var/lib/arc-monitor/state.db" .sqlite -}}
{{- end -}}
{{- end -}}

{{- /* Reject upgrades that would lose state or that Kubernetes would reject. Does nothing without cluster access. */ -}}
{{- define "arc-monitor.refuseUpgrade" -}}
{{- $context := . -}}
{{- $now := include "arc-monitor.storeName" (include "arc-monitor.section" (list . "store") | fromYaml) -}}
{{- if not .Values.moveStoreFrom -}}
{{- with dig "data" "config.yaml" "" (include "arc-monitor.installedConfigMap" . | fromJson) -}}
{{- $before := include "arc-monitor.storeName" (default dict (fromYaml .).store) -}}
{{- if ne $before $now -}}
{{- fail (printf "this upgrade changes the state's location from %s to %s, which would lose all fences, pauses and history. Set moveStoreFrom to %s to migrate the state, or to 'nothing' to start over" $before $now $before) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $one := (lookup "apps/v1" "StatefulSet" $context.Release.Namespace "").items -}}
{{- $labels := default dict $one.metadata.labels -}}
{{- if and (eq (get $labels "app.kubernetes.io/instance") $context.Release.Name) (eq (get $labels "app.kubernetes.io/managed-by") "Helm") -}}
{{- range $claim := $one.spec.volumeClaimTemplates -}}
{{- $size := $claim.spec.resources.requests.storage -}}
{{- if and $context.Values.persistence.enabled (eq $one.metadata.name (include "arc-monitor.fullname" $context)) (ne $size $context.Values.persistence.size) -}}
{{- fail (printf "persistence.size is %s but the existing volume is %s, and a StatefulSet's volumes can't be resized by an upgrade. Run: kubectl -n %s patch pvc data-%s-0 --patch '{\"spec\":{\"resources\":{\"requests\":{\"storage\":\"%s\"}}}}' && kubectl -n %s delete statefulset %s --cascade=orphan; then upgrade again" $context.Values.persistence.size $size $context.Release.Namespace $one.metadata.name $context.Values.persistence.size $context.Release.Namespace $one.metadata.name) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- /* Identity and scheduling settings shared by the daemon and the 'helm test' pod. */ -}}
{{- define "arc-monitor.pod" -}}
serviceAccountName: {{ include "arc-monitor.serviceAccountName" . }}
automountServiceAccountToken: {{ include "arc-monitor.needsToken" . }}
securityContext:
  {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- range $key := list "imagePullSecrets" "priorityClassName" "nodeSelector" "tolerations" "affinity" "hostAliases" "dnsPolicy" "dnsConfig" }}
{{- with get $.Values $key }}
{{ toYaml (dict $key .) }}
{{- end }}
{{- end }}
{{- end -}}

{{- /* The names of all Secrets with credentials, as a JSON list. */ -}}
{{- define "arc-monitor.secrets" -}}
{{- concat (default list .Values.existingSecrets) (list .Values.slackSecret .Values.githubSecret) | compact | uniq | toJson -}}
{{- end -}}

{{- /* Each Secret gets its own directory, because two Secrets may use the same key. */ -}}
{{- define "arc-monitor.volumeMounts" -}}
- {name: config, mountPath: /etc/arc-monitor/config, readOnly: true}
{{- range $kind, $secrets := dict "secrets" (include "arc-monitor.secrets" . | fromJsonArray) "kubeconfigs" .Values.kubeconfigSecrets }}
{{- range $at, $secret := $secrets }}
- {name: {{ $kind }}-{{ $at }}, mountPath: /etc/arc-monitor/{{ $kind }}/{{ $secret }}, readOnly: true}
{{- end }}
{{- end }}
- {name: tmp, mountPath: /tmp}
- {name: data, mountPath: /var/lib/arc-monitor}
{{- with .Values.extraVolumeMounts }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{- define "arc-monitor.volumes" -}}
- name: config
  configMap:
    name: {{ default (include "arc-monitor.fullname" .) .Values.existingConfigMap }}
{{- range $kind, $secrets := dict "secrets" (include "arc-monitor.secrets" . | fromJsonArray) "kubeconfigs" .Values.kubeconfigSecrets }}
{{- range $at, $secret := $secrets }}
- name: {{ $kind }}-{{ $at }}
  secret: {secretName: {{ $secret }}, defaultMode: 0440}
{{- end }}
{{- end }}
- name: tmp
  emptyDir: {sizeLimit: 64Mi}
{{- with .Values.extraVolumes }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{- define "arc-monitor.env" -}}
- {name: ARC_MONITOR_CONFIG, value: /etc/arc-monitor/config/config.yaml}
{{- with .Values.extraEnv }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{- /* Settings shared by all arc-monitor containers: image, environment, resources, security context and mounts. */ -}}
{{- define "arc-monitor.container" -}}
image: {{ include "arc-monitor.image" . | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
env:
  {{- include "arc-monitor.env" . | nindent 2 }}
{{- with .Values.extraEnvFrom }}
envFrom:
  {{- toYaml . | nindent 2 }}
{{- end }}
resources:
  {{- toYaml .Values.resources | nindent 2 }}
securityContext:
  {{- toYaml .Values.securityContext | nindent 2 }}
volumeMounts:
  {{- include "arc-monitor.volumeMounts" . | nindent 2 }}
{{- end -}}
