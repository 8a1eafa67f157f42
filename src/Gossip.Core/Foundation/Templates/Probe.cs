using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace Gossip.Core.Templates;

/// <summary>
/// What a probe or a hook does. The core says when, an edge does it and reports; ports are numbers here, names were
/// resolved when the template was read.
/// </summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "do")] // a pod is remembered as JSON beside its containers
[JsonDerivedType(typeof(ExecAction), "exec")]
[JsonDerivedType(typeof(HttpGetAction), "http")]
[JsonDerivedType(typeof(TcpSocketAction), "tcp")]
[JsonDerivedType(typeof(GrpcAction), "grpc")]
[JsonDerivedType(typeof(SleepAction), "sleep")]
abstract record PodAction
{
    /// <summary>It names a port that its container does not declare.</summary>
    internal bool HasUnknownPort => this is HttpGetAction { Port: 0 } or TcpSocketAction { Port: 0 } or GrpcAction { Port: 0 };
}

/// <summary>A command inside the container; 0 passes.</summary>
sealed record ExecAction(ImmutableArray<string> Command) : PodAction;

/// <summary>A GET; 200 to 399 passes.</summary>
/// <param name="Host">Empty for the pod's own address.</param>
sealed record HttpGetAction(bool Tls, string Host, ushort Port, string Path, ImmutableArray<HttpHeader> Headers) : PodAction;

/// <summary>A connection; being accepted passes.</summary>
sealed record TcpSocketAction(string Host, ushort Port) : PodAction;

/// <summary>Passes when the pod listens on all of these. It is in no manifest, so it is never stored.</summary>
sealed record ListenAction(ImmutableArray<ChosenPort> Ports) : PodAction;

/// <summary>A call of <c>grpc.health.v1.Health/Check</c>; SERVING passes.</summary>
sealed record GrpcAction(ushort Port, string Service) : PodAction;

/// <summary>Only of hooks: waits.</summary>
sealed record SleepAction(TimeSpan For) : PodAction;

/// <summary>A header of an HTTP probe or hook.</summary>
readonly record struct HttpHeader(string Name, string Value);

/// <summary>A probe with Kubernetes' defaults.</summary>
/// <param name="Failures">How many in a row count as failed.</param>
/// <param name="Successes">How many in a row count as passed, after a failure.</param>
/// <param name="Grace">Of a liveness or startup probe: replaces the pod's termination grace.</param>
sealed record Probe(
    PodAction Action, TimeSpan InitialDelay, TimeSpan Period, TimeSpan Timeout, int Failures, int Successes, TimeSpan? Grace);
