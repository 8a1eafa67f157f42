using System.Collections.Concurrent;
using System.Text.Json;
using Gossip.Kubernetes.Cel;
using Gossip.Kubernetes.CustomKinds;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Security.Access;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.Kubernetes.Webhooks;

/// <summary>Who sent the request that is being served, and what admission has to tell them and the audit log.</summary>
sealed record Requester(Caller Caller)
{
    /// <summary>Sent by <c>gossip restore</c>. A backup may hold objects that are older than the rules which they break.</summary>
    public const string RestoreHeader = "Gossip-Restore";

    /// <summary>The Pod Security level that the object's namespace enforced in the backup.</summary>
    public const string SavedLevelHeader = "Gossip-Restore-Pod-Security";

    /// <summary>How warnings about expressions start.</summary>
    public const string NotEnforced = "not enforced: ", PolicyFailed = "Validation failed for ValidatingAdmissionPolicy";

    /// <summary>Clients fail on a response whose headers are too long.</summary>
    const int MaxWarnings = 16, MaxWarningLength = 1024;

    const int MaxAnnotations = 50, MaxAnnotationLength = 10 * 1024;

    ConcurrentQueue<(string Key, string Value)>? annotations;

    public ConcurrentQueue<string> Warnings { get; } = new();

    public bool IsRestoring { get; init; }

    /// <summary>Null if the request does not have <see cref="SavedLevelHeader"/>.</summary>
    public string? SavedLevel { get; init; }

    /// <summary>Also keeps it with the request, for the audit log.</summary>
    public static Requester Attach(HttpContext context)
    {
        var caller = context.Features.GetRequiredFeature<Caller>();
        var headers = context.Request.Headers;
        var requester = new Requester(caller) { IsRestoring = headers.ContainsKey(RestoreHeader), SavedLevel = headers[SavedLevelHeader] };
        context.Features.Set(requester);
        return requester;
    }

    /// <summary>Another user within the same request. Its warnings and audit annotations are this one's.</summary>
    public Requester As(Caller other)
    {
        annotations ??= new();
        return this with { Caller = other };
    }

    public static bool IsAboutExpression(string warning) =>
        warning.StartsWith(NotEnforced, StringComparison.Ordinal) || warning.StartsWith(PolicyFailed, StringComparison.Ordinal);

    public bool May(string verb, ServedKind kind, string name, ClusterIndex cluster) =>
        new AccessTable(cluster).Allows(Caller, new AccessRequest { Verb = verb, Group = kind.Group, Resource = kind.Plural, Name = name });

    /// <summary>Whether it restores, and could remove the definition's rules. Then it gains nothing by skipping them.</summary>
    public bool MaySkipRulesOf(CustomKind kind, ClusterIndex cluster) =>
        IsRestoring && May("update", CustomResourceDefinitionKind.Instance, kind.Resource, cluster);

    public void Warn(string warning)
    {
        warning = warning[..Math.Min(warning.Length, MaxWarningLength)];
        if (Warnings.Count < MaxWarnings && !Warnings.Contains(warning)) Warnings.Enqueue(warning);
    }

    public void WarnSkipped(string what, CelProgram program) =>
        Warn($"{NotEnforced}{what} is skipped ({program.Problem}): {program.Source.Trim().ReplaceLineEndings(" ")}");

    public void Annotate(string key, string value)
    {
        annotations ??= new();
        if (annotations.Count < MaxAnnotations) annotations.Enqueue((key, Names.Shorten(value, MaxAnnotationLength)));
    }

    public void WriteAnnotations(Utf8JsonWriter json)
    {
        if (annotations is not { IsEmpty: false }) return;
        json.WriteStartObject("annotations");
        foreach (var values in annotations.Distinct().GroupBy(one => one.Key, one => one.Value))
        {
            var joined = string.Join(", ", values);
            json.WriteString(values.Key, values.Key == Policies.PolicyAdmission.FailureKey ? $"[{joined}]" : joined);
        }
        json.WriteEndObject();
    }
}
