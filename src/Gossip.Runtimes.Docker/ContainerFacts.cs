using System.Globalization;
using Docker.DotNet.Models;
using Gossip.Core.Primitives;

namespace Gossip.Runtimes.Docker;

/// <summary>What the engine says of one container, as far as we ask.</summary>
/// <param name="ExitCode">Of no meaning while it runs.</param>
/// <param name="StopSignal">What it wants to be asked to end with; empty if unknown.</param>
/// <param name="Ip">Its own address; empty when it has none, or shares another's.</param>
sealed record ContainerFacts(
    string Id, bool IsRunning, int ExitCode, bool IsOomKilled, string Error, WallTime StartedAt, WallTime FinishedAt, string StopSignal,
    string Ip, bool IsTerminal, string Image)
{
    /// <summary>The engine confines it with SELinux, so it can only open files that are labelled for containers.</summary>
    public bool IsLabelled { get; init; }

    /// <summary>Its first process, as the engine sees it; 0 if it does not run.</summary>
    public int Pid { get; init; }

    const string DefaultStopSignal = "SIGTERM";

    /// <exception cref="EngineFault">The engine's answer says nothing of the container's state.</exception>
    public static ContainerFacts Of(ContainerInspectResponse found)
    {
        var state = found.State
            ?? throw new EngineFault(System.Net.HttpStatusCode.InternalServerError, $"the engine does not report the state of {found.ID}");
        return new ContainerFacts(
            found.ID, state.Running, (int)state.ExitCode, state.OOMKilled, state.Error ?? "", Time(state.StartedAt), Time(state.FinishedAt),
            found.Config?.StopSignal is { Length: > 0 } signal ? signal : DefaultStopSignal,
            IpOf(found.NetworkSettings?.Networks), found.Config?.Tty ?? false, found.Image ?? "")
        {
            IsLabelled = !string.IsNullOrEmpty(found.MountLabel),
            Pid = (int)state.Pid,
        };
    }

    /// <summary>A list has the exit code only in its status, <c>Exited (3) 2 seconds ago</c>, and no exact times.</summary>
    /// <returns>Null if the entry does not show whether or how the container ended.</returns>
    public static ContainerFacts? Of(ContainerListResponse listed)
    {
        var (isRunning, code) = (ContainerLabels.IsRunning(listed), 0);
        if (!isRunning && !(listed.Status?.Split('(', ')') is ["Exited ", var text, _]
            && int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out code))) return null;
        var created = new WallTime((long)(listed.Created.ToUniversalTime() - DateTime.UnixEpoch).TotalMilliseconds);
        return new ContainerFacts(
            listed.ID, isRunning, code, false, "", created, Time(null), "", IpOf(listed.NetworkSettings?.Networks), false,
            listed.ImageID ?? "");
    }

    static string IpOf(IDictionary<string, EndpointSettings>? networks) =>
        networks?.Values.Select(network => network.IPAddress).FirstOrDefault(ip => !string.IsNullOrEmpty(ip)) ?? "";

    public ContainerEnd End() => new(
        ExitCode,
        IsOomKilled ? ContainerEnd.OutOfMemory : ExitCode == 0 ? ContainerEnd.Completed : ContainerEnd.Failed,
        Error.Length > 0
            ? Error
            : IsOomKilled
            ? "it exceeded its memory limit"
            : ExitCode > 128
            ? FormattableString.Invariant($"terminated by signal {ExitCode - 128}")
            : "",
        FinishedAt);

    /// <summary>The engine's times have nanoseconds; one that never came to be is in the year 1.</summary>
    static WallTime Time(string? text) => new((
        DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time) && time.Year > 1
            ? time
            : DateTimeOffset.UtcNow).ToUnixTimeMilliseconds());
}

/// <summary>How a container ended, as in <c>ContainerExited</c>.</summary>
sealed record ContainerEnd(int Code, string Reason, string Message, WallTime At)
{
    public const string Completed = "Completed";
    public const string Failed = "Error";
    public const string OutOfMemory = "OOMKilled";
    public const string NotRun = "StartError";
    public const int InvalidCode = 128; // it did not come to a start
    public const int KilledCode = 137; // 128 + SIGKILL
}
