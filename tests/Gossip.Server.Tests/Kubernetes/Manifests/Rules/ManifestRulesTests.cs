using Gossip.Kubernetes.CustomKinds;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;

namespace Gossip.Kubernetes.Tests.Manifests.Rules;

/// <summary>Every rule, by name: a document that it alone has something to say of.</summary>
public class ManifestRulesTests
{
    const string Container = "{name: c, image: i}";
    const string Template = $"template: {{metadata: {{labels: {{a: b}}}}, spec: {{containers: [{Container}]}}}}";

    static string Webhook(string more) =>
        "{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: x}, "
        + $"webhooks: [{{name: a.b.example, sideEffects: None, admissionReviewVersions: [v1], {more}}}]}}";

    static string Policy(string more) =>
        $"{{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {{name: x}}, spec: {{podSelector: {{}}, {more}}}}}";

    static readonly (string Rule, string Document, string Field)[] Broken =
    [
        ("FieldTypes", "{apiVersion: v1, kind: ConfigMap, metadata: {name: x}, data: [1]}", "data"),
        ("ReservedFields", "{apiVersion: v1, kind: ConfigMap, metadata: {name: x}, life: {}}", "life"),
        ("ObjectName", "{apiVersion: v1, kind: ConfigMap, metadata: {name: X}}", "metadata.name"),
        ("ObjectName", "{apiVersion: v1, kind: ConfigMap, metadata: {}}", "metadata.name"),
        ("ObjectName", "{apiVersion: v1, kind: ConfigMap}", "metadata.name"),
        ("ObjectName", "{apiVersion: v1, kind: Namespace, metadata: {name: a.b}}", "metadata.name"),
        ("ObjectName", "{apiVersion: v1, kind: Service, metadata: {name: 1a}, spec: {ports: [{port: 1}]}}", "metadata.name"),
        ("Namespace", "{apiVersion: v1, kind: ConfigMap, metadata: {name: x, namespace: a.b}}", "metadata.namespace"),
        ("Webhooks", Webhook("clientConfig: {url: 'http://a.example'}"), "webhooks[0].clientConfig.url"),
        ("ApiService", "{apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: {name: x}, spec: {version: v1}}",
            "metadata.name"),
        ("Webhooks", Webhook("clientConfig: {}"), "webhooks[0].clientConfig"),
        ("Webhooks", Webhook("clientConfig: {url: 'https://a.example'}, timeoutSeconds: 31"), "webhooks[0].timeoutSeconds"),
        ("Labels", "{apiVersion: v1, kind: ConfigMap, metadata: {name: x, labels: {a/b/c: d}}}", "metadata.labels[a/b/c]"),
        ("AnnotationKeys", "{apiVersion: v1, kind: ConfigMap, metadata: {name: x, annotations: {'-': d}}}", "metadata.annotations[-]"),
        ("ConfigData", "{apiVersion: v1, kind: ConfigMap, metadata: {name: x}, data: {a: b}, binaryData: {a: YQ==}}", "binaryData[a]"),
        ("SecretData", "{apiVersion: v1, kind: Secret, metadata: {name: x}, data: {a: '!'}}", "data[a]"),
        ("SecretType", "{apiVersion: v1, kind: Secret, type: kubernetes.io/tls, metadata: {name: x}, data: {tls.crt: YQ==}}",
            "data[tls.key]"),
        ("BudgetShare", "{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: x}, spec: {minAvailable: half}}",
            "spec.minAvailable"),
        ("BudgetSelector",
            "{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: x}, spec: {selector: {matchExpressions: [{key: a, operator: Like}]}}}", "spec.selector"),
        ("NetworkPolicy", Policy("ingress: [{from: [{}]}]"), "spec.ingress[0].from[0]"),
        ("NetworkPolicy", Policy("ingress: [{from: [{ipBlock: {cidr: 10.0.0.0/33}}]}]"), "spec.ingress[0].from[0].ipBlock.cidr"),
        ("NetworkPolicy", Policy("egress: [{to: [{ipBlock: {cidr: 10.0.0.1/8, except: [11.0.0.0/16]}}]}]"),
            "spec.egress[0].to[0].ipBlock.except[0]"),
        ("NetworkPolicy", Policy("egress: [{ports: [{port: 80, endPort: 79}]}]"), "spec.egress[0].ports[0].endPort"),
        ("NetworkPolicy", Policy("ingress: [{ports: [{port: web, endPort: 79}]}]"), "spec.ingress[0].ports[0].endPort"),
        ("NetworkPolicy", Policy("policyTypes: [ingress]"), "spec.policyTypes[0]"),
        ("EndpointAddresses", "{apiVersion: v1, kind: Endpoints, metadata: {name: x}, subsets: [{addresses: [{ip: 127.0.0.1}]}]}",
            "subsets[0].addresses[0].ip"),
        ("EndpointAddresses",
            "{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: x}, endpoints: [{addresses: [169.254.0.1]}]}",
            "endpoints[0].addresses[0]"),
        ("PriorityClass", "{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: x}, value: 2000000000}", "value"),
        ("SecurityLabels",
            "{apiVersion: v1, kind: Namespace, metadata: {name: x, labels: {pod-security.kubernetes.io/enforce: high}}}",
            "metadata.labels[pod-security.kubernetes.io/enforce]"),
        ("Taints", "{apiVersion: v1, kind: Node, metadata: {name: x}, spec: {taints: [{key: a}]}}", "spec.taints[0].effect"),
        ("SpecPresent", "{apiVersion: v1, kind: Pod, metadata: {name: x}}", "spec"),
        ("SpecPresent", "{apiVersion: v1, kind: Service, metadata: {name: x}}", "spec"),
        ("SpecPresent", "{apiVersion: apps/v1, kind: ReplicaSet, metadata: {name: x}}", "spec"),
        ("ServiceType", "{apiVersion: v1, kind: Service, metadata: {name: x}, spec: {type: ExternalName}}", "spec.externalName"),
        ("ServiceTraffic", "{apiVersion: v1, kind: Service, metadata: {name: x}, spec: {ports: [{port: 1}], sessionAffinity: clientIP}}",
            "spec.sessionAffinity"),
        ("IngressRoutes", "{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: x}, spec: {rules: [{host: 'a.test:80'}]}}",
            "spec.rules[0].host"),
        ("ServiceSelector", "{apiVersion: v1, kind: Service, metadata: {name: x}, spec: {ports: [{port: 1}], selector: {a: b c}}}",
            "spec.selector[a]"),
        ("ServicePorts", "{apiVersion: v1, kind: Service, metadata: {name: x}, spec: {}}", "spec.ports"),
        ("ServicePorts", "{apiVersion: v1, kind: Service, metadata: {name: x}, spec: {ports: [{port: 1, name: a}, {port: 2, name: a}]}}",
            "spec.ports[1].name"),
        ("Replicas", $"{{apiVersion: v1, kind: ReplicationController, metadata: {{name: x}}, spec: {{replicas: -1, {Template}}}}}",
            "spec.replicas"),
        ("TemplatePresent", "{apiVersion: apps/v1, kind: Deployment, metadata: {name: x}, spec: {selector: {matchLabels: {a: b}}}}",
            "spec.template"),
        ("TemplatePresent",
            "{apiVersion: v1, kind: ReplicationController, metadata: {name: x}, spec: {template: {metadata: {labels: {a: b}}}}}",
            "spec.template.spec"),
        ("TemplateLabels",
            $"{{apiVersion: v1, kind: ReplicationController, metadata: {{name: x}}, spec: {{template: {{metadata: {{labels: {{a: b c}}}}, spec: {{containers: [{Container}]}}}}}}}}", "spec.template.metadata.labels[a]"),
        ("WorkloadSelector", $"{{apiVersion: apps/v1, kind: Deployment, metadata: {{name: x}}, spec: {{{Template}}}}}", "spec.selector"),
        ("WorkloadSelector",
            "{apiVersion: v1, kind: ReplicationController, metadata: {name: x}, spec: {template: {spec: {containers: [{name: c, image: i}]}}}}", "spec.template.metadata.labels"),
        ("RunsForever", Template.Replace("spec: {", "spec: {restartPolicy: Never, ", StringComparison.Ordinal),
            "spec.template.spec.restartPolicy"),
        ("RunsToEnd", $"{{apiVersion: batch/v1, kind: Job, metadata: {{name: x}}, spec: {{{Template}}}}}",
            "spec.template.spec.restartPolicy"),
        ("JobPolicies", Job("successPolicy: {rules: [{succeededCount: 1}]}"), "spec.successPolicy"),
        ("JobPolicies", Job("maxFailedIndexes: 1"), "spec.maxFailedIndexes"),
        ("JobPolicies", Job("podFailurePolicy: {rules: [{action: FailIndex, onExitCodes: {operator: In, values: [1]}}]}"),
            "spec.podFailurePolicy.rules[0].action"),
        ("JobPolicies", Job("podFailurePolicy: {rules: [{action: FailJob}]}"), "spec.podFailurePolicy.rules[0]"),
        ("JobPolicies", Job("completionMode: Indexed, successPolicy: {rules: [{succeededIndexes: 3-1}]}"),
            "spec.successPolicy.rules[0].succeededIndexes"),
        ("PersistentVolume", Volume("hostPath: {path: /x}, accessModes: [ReadWriteOnce]"), "spec.capacity.storage"),
        ("PersistentVolume", Volume("capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], nfs: {server: -x, path: /y}"),
            "spec.nfs.server"),
        ("PersistentVolume", Volume("capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], local: {path: /x}"), "spec.nodeAffinity"),
        ("ContainersPresent", Pod(""), "spec.containers"),
        ("ContainersPresent", Pod($"containers: [{string.Join(", ", Enumerable.Range(0, 65).Select(i => $"{{name: c{i}, image: i}}"))}]"),
            "spec.containers"),
        ("PodChoices", Pod($"restartPolicy: Sometimes, containers: [{Container}]"), "spec.restartPolicy"),
        ("PodSupport", Pod($"runtimeClassName: kata, containers: [{Container}]"), "spec.runtimeClassName"),
        ("IdleTimeout", "{apiVersion: v1, kind: ConfigMap, metadata: {name: x, annotations: {gossip.dev/idle-timeout: 5m}}}",
            "metadata.annotations[gossip.dev/idle-timeout]"),
        ("IdleTimeout", "{apiVersion: apps/v1, kind: Deployment, metadata: {name: x}, spec: {selector: {matchLabels: {a: b}}, template: "
            + "{metadata: {labels: {a: b}, annotations: {gossip.dev/idle-timeout: 5m}}, spec: {containers: [{name: c, image: i}]}}}}",
            "spec.template.metadata.annotations[gossip.dev/idle-timeout]"),
        ("KubernetesLimits", Pod($"serviceAccountName: A, containers: [{Container}]"), "spec.serviceAccountName"),
        ("PodNames", Pod($"nodeName: A, containers: [{Container}]"), "spec.nodeName"),
        ("GracePeriod", Pod($"terminationGracePeriodSeconds: -1, containers: [{Container}]"), "spec.terminationGracePeriodSeconds"),
        ("NodeSelector", Pod($"nodeSelector: {{a: b c}}, containers: [{Container}]"), "spec.nodeSelector[a]"),
        ("Tolerations", Pod($"tolerations: [{{operator: Equal}}], containers: [{Container}]"), "spec.tolerations[0].operator"),
        ("ContainerNames", Pod($"containers: [{Container}, {Container}]"), "spec.containers[1].name"),
        ("ContainerImage", Pod("containers: [{name: c}]"), "spec.containers[0].image"),
        ("ContainerImage", Pod("runtimeClassName: process, containers: [{name: c}]"), "spec.containers[0].command"),
        ("ContainerPorts", Pod("containers: [{name: c, image: i, ports: [{containerPort: 0}]}]"),
            "spec.containers[0].ports[0].containerPort"),
        ("EnvironmentNames", Pod("containers: [{name: c, image: i, env: [{name: a=b}]}]"), "spec.containers[0].env[0].name"),
        ("ResourceAmounts", Pod("containers: [{name: c, image: i, resources: {limits: {cpu: -1}}}]"),
            "spec.containers[0].resources.limits.cpu"),
        ("RoleReference", "{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: x}}", "roleRef"),
        ("Quota", "{apiVersion: v1, kind: ResourceQuota, metadata: {name: x}, spec: {scopes: [Best]}}", "spec.scopes"),
        ("Quota", "{apiVersion: v1, kind: ResourceQuota, metadata: {name: x}, spec: {scopes: [BestEffort], hard: {cpu: 1}}}",
            "spec.hard.cpu"),
        ("LimitRange",
            "{apiVersion: v1, kind: LimitRange, metadata: {name: x}, spec: {limits: [{type: Pod, min: {cpu: 2}, max: {cpu: 1}}]}}",
            "spec.limits[0].max.cpu"),
        ("AutoscalerAnnotations", "{apiVersion: autoscaling/v1, kind: HorizontalPodAutoscaler, metadata: {name: x, annotations: "
            + "{autoscaling.alpha.kubernetes.io/metrics: '[{}]'}}, spec: {maxReplicas: 2, scaleTargetRef: {kind: Deployment, name: x}}}",
            "metadata.annotations[autoscaling.alpha.kubernetes.io/metrics]"),
        ("Autoscaler", "{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: x}, "
            + "spec: {minReplicas: 3, maxReplicas: 2, scaleTargetRef: {kind: Deployment, name: x}}}", "spec.maxReplicas"),
        ("CronJob", "{apiVersion: batch/v1, kind: CronJob, metadata: {name: x}, spec: {schedule: '@daily', concurrencyPolicy: forbid, "
            + "jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: i}]}}}}}}",
            "spec.concurrencyPolicy"),
        ("Definition", "{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: x}}", "spec"),
        ("NotActedOn", Pod($"os: {{name: windows}}, containers: [{Container}]"), "spec.os.name"),
        ("UnsupportedFields", Pod($"schedulerName: other, containers: [{Container}]"), "spec.schedulerName"),
        ("UnsupportedFields", Pod("containers: [{name: c, image: i, securityContext: {procMount: Unmasked}}]"),
            "spec.containers[0].securityContext.procMount"),
        ("PodTemplate", Pod("containers: [{name: c, image: i, volumeMounts: [{name: v, mountPath: /v}]}]"),
            "spec.containers[0].volumeMounts[0].name"),
        ("PodTemplate",
            "{apiVersion: batch/v1, kind: CronJob, metadata: {name: x}, spec: {schedule: '@daily', jobTemplate: {spec: {template: {spec: "
                + "{restartPolicy: Never, containers: [{name: c, image: i, volumeMounts: [{name: v, mountPath: /v}]}]}}}}}}",
            "spec.jobTemplate.spec.template.spec.containers[0].volumeMounts[0].name"),
        ("ObjectSize",
            $"{{apiVersion: v1, kind: ConfigMap, metadata: {{name: x}}, data: {{{string.Join(", ", Enumerable.Range(0, 5000).Select(i => $"k{i}: v"))}}}}}", ""),
    ];

    static string Job(string more) => $"{{apiVersion: batch/v1, kind: Job, metadata: {{name: x}}, spec: {{"
        + $"{more}, {Template.Replace("spec: {", "spec: {restartPolicy: Never, ", StringComparison.Ordinal)}}}}}";

    static string Volume(string spec) => $"{{apiVersion: v1, kind: PersistentVolume, metadata: {{name: x}}, spec: {{{spec}}}}}";

    public static TheoryData<int, string> Cases => [.. Broken.Select((one, i) => (i, one.Rule))];

    [Theory]
    [MemberData(nameof(Cases))]
    public void Each_rule_says_what_breaks_it_and_where(int at, string rule)
    {
        var (_, document, field) = Broken[at];
        if (document.StartsWith("template", StringComparison.Ordinal))
            document = $"{{apiVersion: v1, kind: ReplicationController, metadata: {{name: x}}, spec: {{{document}}}}}";
        var set = ManifestValidator.Check(ManifestReader.Read("x.yaml", $"---\n{document}"));
        Assert.Equal(
            [(rule, field)], (set.Faults.IsEmpty ? set.Warnings : set.Faults).Select(found => (found.Rule, found.Field)).Distinct());
    }

    [Fact]
    public void No_rule_is_without_a_case()
    {
        var names = ManifestRules.All.Select(rule => rule.Name).Distinct().Order(StringComparer.Ordinal);
        Assert.Equal(names, Broken.Select(one => one.Rule).Distinct().Order(StringComparer.Ordinal));
    }

    /// <summary>A rule that no list has is one that nobody asks.</summary>
    [Fact]
    public void Every_rule_that_is_written_is_listed()
    {
        var written = typeof(ManifestRule).Assembly.GetTypes().Where(type => type.IsSubclassOf(typeof(ManifestRule)) && !type.IsAbstract
            && type != typeof(CustomSchemaRule)); // of kinds that users define
        Assert.Equal(
            written.Select(type => type.Name).Order(StringComparer.Ordinal),
            ManifestRules.All.Select(rule => rule.GetType().Name).Distinct().Order(StringComparer.Ordinal));
    }

    static string Pod(string spec) => $"{{apiVersion: v1, kind: Pod, metadata: {{name: x}}, spec: {{{spec}}}}}";
}
