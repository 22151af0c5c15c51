"""Switches between a fixed number of application nodes, Kubernetes' autoscaler and KEDA. No pod of these releases is scheduled."""
import json
import subprocess

from commands import passed, rejected, run, wait_for
from release import Release
from values import NODES

UNSCHEDULED = ["zones.source=none", "nodeSelector.absent=label", NODES, "applicationNodes.nodeSelector.absent=label"]
SCALING = "applicationNodes.autoscaling"
SKIPPED_BY_KEDA = "validations.keda.sh/hpa-ownership"

# KEDA does not run. These objects replace its resource type, and its webhook's rule verifyHpas in apis/keda/v1alpha1/scaledobject_webhook.go.
KEDA = f"""
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {{ name: scaledobjects.keda.sh }}
spec:
  group: keda.sh
  scope: Namespaced
  names: {{ kind: ScaledObject, plural: scaledobjects }}
  versions:
    - {{ name: v1alpha1, served: true, storage: true, schema: {{ openAPIV3Schema: {{ type: object, x-kubernetes-preserve-unknown-fields: true }} }} }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {{ name: keda }}
spec:
  paramKind: {{ apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler }}
  matchConstraints:
    resourceRules: [{{ apiGroups: [keda.sh], apiVersions: [v1alpha1], operations: [CREATE, UPDATE], resources: [scaledobjects] }}]
  validations:
    - message: the workload is already managed by the hpa
      expression: >
        params.spec.scaleTargetRef.name != object.spec.scaleTargetRef.name
        || params.metadata.?annotations[?'{SKIPPED_BY_KEDA}'].orValue('') == 'false'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {{ name: keda }}
spec: {{ policyName: keda, validationActions: [Deny], paramRef: {{ selector: {{}}, parameterNotFoundAction: Allow }} }}
"""


def replicas(release):
    return int(release.kubectl("get", f"deployment/{release.name}-app", "-o=jsonpath={.spec.replicas}"))


def check_replicas_are_kept(plane, name, *flags):
    release = Release(plane, name, name)
    run(*release.install_command(release.create_keys(), *UNSCHEDULED, "applicationNodes.replicas=8"), *flags)
    for value in (f"{SCALING}.enabled=true", "applicationNodes.image.tag=1.1.0"):
        run(*release.upgrade_command(value), *flags)
        assert replicas(release) == 8, f"{value} left {replicas(release)} of 8 replicas"

    # This is the autoscaler's request. It takes the field from helm.
    release.kubectl("scale", f"deployment/{name}-app", "--replicas=5")
    for tag in ("1.2.0", "1.3.0"):
        run(*release.upgrade_command(f"applicationNodes.image.tag={tag}"), *flags)
        assert replicas(release) == 5, f"an upgrade left {replicas(release)} of 5 replicas"
    return release


def check_switch_to_keda(release):
    run("kubectl", "apply", "-f", "-", stdin=KEDA)
    hpa = f"hpa/{release.name}-app"
    to_keda = release.upgrade_command(f"{SCALING}.keda.prometheusUrl=http://prometheus:9090", f"{SCALING}.keda.labels.application=shop",
                                      f"{SCALING}.keda.authenticationRef.name=reader", f"{SCALING}.keda.authModes=bearer")
    scaled = {"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "metadata": {"name": "other"},
              "spec": {"scaleTargetRef": {"name": f"{release.name}-app"}}}

    def is_rejected():
        create = ["kubectl", "-n", release.namespace, "create", "--dry-run=server", "-f", "-"]
        return "already managed" in subprocess.run(create, input=json.dumps(scaled), capture_output=True, text=True, timeout=60).stderr

    # The chart of 0.5.0 did not set the annotation.
    release.kubectl("annotate", hpa, f"{SKIPPED_BY_KEDA}-")
    wait_for("the policy rejects a second autoscaler", is_rejected)
    rejected("Upgrade once without", *to_keda)
    run(*release.upgrade_command("applicationNodes.image.tag=2.0.0"))
    wait_for("the policy has seen the annotation", lambda: not is_rejected(), seconds=30)

    count = replicas(release)
    run(*to_keda)
    assert release.kubectl("get", "hpa,scaledobjects", "-o=name").split() == [f"scaledobject.keda.sh/{release.name}-app"]
    trigger = json.loads(release.kubectl("get", f"scaledobject/{release.name}-app", "-o=json"))["spec"]["triggers"][1]
    assert (trigger["authenticationRef"], trigger["metadata"]["authModes"]) == ({"name": "reader"}, "bearer"), trigger
    run(*release.upgrade_command(f"{SCALING}.keda.prometheusUrl="))
    assert release.kubectl("get", "hpa,scaledobjects", "-o=name").split() == [f"horizontalpodautoscaler.autoscaling/{release.name}-app"]
    assert replicas(release) == count


def check_autoscaling(plane):
    patched = check_replicas_are_kept(plane, "patched", "--server-side=false")
    applied = check_replicas_are_kept(plane, "applied")
    applied.kubectl("scale", "deployment/applied-app", "--replicas=7")
    run("helm", "rollback", "applied", "-n", applied.namespace, "--no-hooks")
    assert replicas(applied) == 7
    passed("enabling autoscaling and upgrading keep the number of application nodes, with client-side and server-side apply")

    check_switch_to_keda(applied)
    passed("a release switches from Kubernetes' autoscaler to KEDA and back under the rule of KEDA's webhook")
    for release in (patched, applied):
        run("helm", "uninstall", release.name, "-n", release.namespace)
