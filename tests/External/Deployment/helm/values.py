"""Lints and renders the chart with several sets of values, and checks that it rejects unsafe ones."""
import json
import re
from pathlib import Path

from commands import CHART, passed, rejected, run

NODES = "applicationNodes.enabled=true,applicationNodes.image.repository=shop,applicationNodes.image.tag=1.0.0"
KEYS = "tokens.secretName=secret"
OWN = "tokens.secretName=,tls.secretName=tls,tokens.required=true"
TOKENS = f"{NODES},tokens.required=true,applicationNodes.tokenSecretName=token"
SCALED = f"{NODES},applicationNodes.autoscaling.enabled=true"
KEDA = f"{SCALED},applicationNodes.autoscaling.minReplicas=0,applicationNodes.autoscaling.keda.prometheusUrl=http://prometheus:9090"
MIRROR = "mirror.enabled=true,mirror.databaseSecretName=reports"
VOLUME = "{0}volumes[0].name=mine,{0}volumes[0].configMap.name=mine,{0}volumeMounts[0].name=mine,{0}volumeMounts[0].mountPath=/mine"
# Each set of values follows KEYS.
ACCEPTED = {
    OWN: "ActorCluster__TlsCertificate",
    "replicas=3": "image: \"actorcluster:{version}\"",
    "replicas=7,replicationFactor=5,settings.MaxActivations=2000000": 'ActorCluster__MaxActivations, value: "2000000"',
    "zones.source=none,storage.className=fast,image.pullSecrets={registry}": 'storageClassName: "fast"',
    "image.repository=shop,image.tag=1.0.0,scaleDown.image=tools:1.0.0,http.pathPrefix=/cluster": "/cluster/health/live",
    "image.tag=2.0@sha256:" + "0" * 64: 'ActorCluster__ApplicationVersion, value: "2.0"',
    "image.tag=2.0,settings.applicationVersion=mine": 'ActorCluster__applicationVersion, value: "mine"',
    "backup.url=s3://bucket/shop,backup.credentialsSecretName=aws": 'secretRef: { name: "aws" }',
    "backup.url=s3://bucket/shop,serviceAccount.annotations.role=backups": '{"role":"backups"}',
    "serviceAccount.name=mine,zones.kubectlImage=kubectl:1.34.3": 'serviceAccountName: "mine"',
    f"{NODES},applicationNodes.shutdownSeconds=60": "terminationGracePeriodSeconds: 130",
    TOKENS: "ActorCluster__ApplicationTokenFile, value: /token/token",
    f"{NODES},applicationNodes.olderImage=false": 'ActorCluster__ClaimsKinds, value: "true"',
    f"{SCALED},applicationNodes.autoscaling.cpuPercent=50,image.pullSecrets={{registry}}": "averageUtilization: 50",
    NODES: 'readinessProbe: { httpGet: {"path":"/health/ready"',
    f"{NODES},applicationNodes.http.pathPrefix=/cluster": '"path":"/cluster/health/ready"',
    f"{NODES},applicationNodes.http.pathPrefix=/cluster,applicationNodes.http.readinessPath=/ready": '"path":"/ready"',
    "http.pathPrefix=/cluster,http.readinessPath=/health/ready": 'readinessProbe: { httpGet: {"path":"/health/ready"',
    "envFrom[0].configMapRef.name=mine,backup.url=s3://bucket,backup.credentialsSecretName=aws": '{"configMapRef":{"name":"mine"}}',
    f"{NODES},applicationNodes.envFrom[0].secretRef.name=mine": '{"secretRef":{"name":"mine"}}',
    VOLUME.format(""): '"mountPath":"/mine"',
    f"{NODES},{VOLUME.format('applicationNodes.')}": '"mountPath":"/mine"',
    f"{NODES},{VOLUME.format('applicationNodes.')},tls.secretName=tls,applicationNodes.tlsSecretName=own": 'secretName: "own"',
    f"{MIRROR},backup.url=s3://bucket/shop,mirror.credentialsSecretName=reader,mirror.args={{--kind=order}}": '- "--kind=order"',
    f"{MIRROR},backup.claimName=backups,{VOLUME.format('mirror.')}": "mountPath: /backups, readOnly: true",
    "tokens.secretName=,insecure=true": 'ActorCluster__Insecure, value: "true"',
    "tls.http=true": 'ActorCluster__HttpTls, value: "on"',
    f"{NODES},tokens.required=true": "items: [{ key: application.token, path: token }]",
    "backup.url=s3://bucket,backup.keySecretName=key": "ActorCluster__BackupKey, value: /backup-key/backup.key",
    f"{MIRROR},backup.claimName=backups,backup.keySecretName=key": "ACTORCTL_BACKUP_KEY, value: /backup-key/backup.key",
    f"{MIRROR},backup.url=s3://bucket,mirror.podLabels.identity=reports": '"identity":"reports"',
    f"{MIRROR},backup.url=s3://bucket,mirror.env[0].name=AWS_REGION,mirror.env[0].value=eu-west-1": '"name":"AWS_REGION"',
}
REJECTED = {
    "replicas=2": "/replicas",
    "replcas=5": "replcas",
    "memoryGiB=1": "/memoryGiB",
    "http.pathPrefix=cluster/": "/http/pathPrefix",
    "backup.url=/data/backups": "/backup/url",
    "replicationFactor=5": "Raise replicas",
    "image.tag=latest": "Use a fixed tag",
    "image.repository=shop": "Set scaleDown.image",
    "http.port=4050": "Use another port",
    "podLabels.app=other": "Use another label",
    "zones.source=none,zones.kubectlImage=kubectl": "has no use",
    "tls.http=true,tokens.secretName=,insecure=true": "Set tokens.secretName or tls.secretName",
    "tls.memberName=nodes": "Set tls.secretName",
    "tls.http=true,tls.secretName=tls,http.pathPrefix=/cluster": "TLS at the Ingress",
    "tokens.secretName=": "kubectl create secret generic actorcluster-keys",
    "tokens.secretName=,tokens.required=true": "--set tokens.secretName",
    "tokens.secretName=,tls.secretName=tls": "--set tokens.secretName",
    "tokens.required=true,insecure=true": "contradict each other",
    "settings.insecure=true": "managed by the chart",
    f"{NODES},applicationNodes.settings.Insecure=true": "managed by the chart",
    f"{OWN},podMonitor.enabled=true": "podMonitor gives Prometheus",
    "backup.url=s3://bucket,backup.claimName=backups": "one backup location",
    "backup.credentialsSecretName=aws": "Set backup.url",
    "backup.keySecretName=key": "nothing would be encrypted",
    "backup.url=s3://bucket,backup.keySecretName=key,settings.backupKey=/mine/key": "settings.backupKey would replace",
    "backup.folder=shop": "Set backup.claimName",
    "backup.url=s3://key:secret@bucket": "contains credentials",
    "serviceAccount.name=mine,serviceAccount.annotations.role=backups": "Annotate the existing account",
    "settings.onStop=leave": "managed by the chart",
    "env[0].name=ACTORCLUSTER_EXPECT": "Put node settings under settings",
    "settings.Storage=false": "managed by the chart",
    "applicationNodes.replcas=5": "replcas",
    "applicationNodes.enabled=true": "Set applicationNodes.image.repository",
    f"{NODES},applicationNodes.image.tag=latest": "a fixed applicationNodes.image.tag",
    f"{NODES},applicationNodes.podLabels.app=other": "Use another label",
    f"{NODES},tls.secretName=tls": "Set both tls.secretName and applicationNodes.tlsSecretName",
    f"{NODES},tls.secretName=tls,applicationNodes.tlsSecretName=tls": "has the members' credentials",
    f"{NODES},applicationNodes.tokenSecretName=secret": "has the members' credentials",
    f"{NODES},{OWN},applicationNodes.tlsSecretName=own": "Put a token of the role application",
    f"{NODES},applicationNodes.settings.applicationToken=actk": "managed by the chart",
    f"{NODES},applicationNodes.env[0].name=ActorCluster__Storage": "Use applicationNodes.settings",
    f"{NODES},applicationNodes.autoscaling.keda.prometheusUrl=http://prometheus": "Set applicationNodes.autoscaling.enabled",
    f"{SCALED},applicationNodes.autoscaling.minReplicas=11": "above maxReplicas",
    f"{SCALED},applicationNodes.autoscaling.minReplicas=0": "cannot start the first pod",
    KEDA: "keda.labels.application",
    f"{NODES},applicationNodes.olderImage=true": "/applicationNodes/olderImage",
    "http.readinessPath=ready": "/http/readinessPath",
    "envFrom[0].prefix=ActorCluster__": "Put node settings under settings",
    f"{NODES},applicationNodes.envFrom[0].prefix=ActorCluster__": "Use applicationNodes.settings",
    f"{KEDA},applicationNodes.autoscaling.keda.labels.application=shop,applicationNodes.autoscaling.keda.authModes=bearer": "needs credentials",
    MIRROR: "Set backup.claimName or backup.url",
    "mirror.enabled=true,backup.url=s3://bucket": "Set mirror.databaseSecretName",
    f"{MIRROR},backup.claimName=backups,mirror.credentialsSecretName=reader": "has no use without backup.url",
    f"{MIRROR},backup.url=s3://bucket,mirror.args={{--to=shop.db}}": "/mirror/args",
    f"{MIRROR},backup.url=s3://bucket,mirror.podLabels.app=other": "mirror.podLabels.app would replace",
    f"{MIRROR},backup.url=s3://bucket,mirror.env[0].name=ACTORCTL_MIRROR_TO": "Use mirror.databaseSecretName",
}
TEMPLATE = ["helm", "template", "actorcluster", CHART, "--kube-version=1.35.0", "--set", KEYS, "--set"]


def check_values():
    version = re.search(r"<Version>(.*)</Version>", Path("Directory.Build.props").read_text())[1]
    for values, expected in ACCEPTED.items():
        run("helm", "lint", "--strict", CHART, "--kube-version=1.35.0", "--set", KEYS, "--set", values)
        rendered = run(*TEMPLATE, values)
        assert expected.replace("{version}", version) in rendered, f"{values} does not render {expected}"
        assert rendered.lower().count("__applicationversion") == ("image.tag" in values), f"{values} has a wrong ApplicationVersion"
        run("kubectl", "create", "--dry-run=server", "--validate=strict", "-f", "-", stdin=rendered)
    for values, message in REJECTED.items():
        rejected(message, *TEMPLATE, values)
    passed(f"{len(ACCEPTED)} sets of values pass helm lint and the API server, and {len(REJECTED)} are rejected")


def check_manifest():
    """The manifest in deploy/kubernetes must be a part of what the chart renders."""
    chart = specs(run(*TEMPLATE, "tokens.secretName=actorcluster-keys,zones.whenUnsatisfiable=ScheduleAnyway"))
    # Overlays patch the manifest's Expect, so it stays a plain value.
    [expect] = [v for v in chart["StatefulSet/actorcluster"]["template"]["spec"]["containers"][0]["env"] if v["name"] == "ActorCluster__Expect"]
    expect["value"] = "3"
    for name, spec in specs(run("kubectl", "kustomize", "deploy/kubernetes")).items():
        assert is_part(spec, chart[name]), f"{name} differs from the chart:\n{spec}\n{chart[name]}"
    passed("the kustomize manifest agrees with the chart")


def specs(manifests):
    listed = run("kubectl", "apply", "--dry-run=client", "-o", "json", "-f", "-", stdin=manifests)
    return {f"{item['kind']}/{item['metadata']['name']}": item.get("spec") for item in json.loads(listed)["items"]}


def is_part(part, whole):
    if isinstance(part, dict):
        return all(key in whole and is_part(value, whole[key]) for key, value in part.items())
    if isinstance(part, list):
        return all(any(is_part(item, other) for other in whole) for item in part)
    return part == whole
