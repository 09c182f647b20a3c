// Package operator pins the Prometheus operator's published types, from which build.py makes their CRDs.
package operator

import _ "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
