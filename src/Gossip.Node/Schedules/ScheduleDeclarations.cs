using System.Diagnostics.CodeAnalysis;
using Gossip.Node;
using Gossip.Node.Schedules;

namespace Gossip;

/// <summary>Declares schedules. The same name again replaces the earlier one.</summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in a required parameter.")]
public static class ScheduleDeclarations
{
    const DynamicallyAccessedMemberTypes Constructors = DynamicallyAccessedMemberTypes.PublicConstructors;

    /// <summary>Runs a delegate once for each tick of a cron expression, on one of the hosts that declare it.</summary>
    /// <param name="name">A DNS label.</param>
    /// <param name="cron">Five fields, or six with the seconds first, or a name such as <c>@daily</c>. In UTC by default.</param>
    /// <param name="run">As <see cref="IScheduledJob.RunAsync"/>.</param>
    public static GossipOptions AddSchedule(
        this GossipOptions options, string name, string cron, Func<ScheduleTick, CancellationToken, Task> run,
        Action<ScheduleOptions>? configure = null) =>
        Add(options, name, cron ?? throw new ArgumentNullException(nameof(cron)), default, run, configure);

    /// <summary>Runs a delegate once for each tick of an interval, on one of the hosts that declare it.</summary>
    /// <param name="name">A DNS label.</param>
    /// <param name="interval">From 100 ms to 366 days. Ticks are its multiples since 1970, so an hourly one is on the hour.</param>
    /// <param name="run">As <see cref="IScheduledJob.RunAsync"/>.</param>
    public static GossipOptions AddSchedule(
        this GossipOptions options, string name, TimeSpan interval, Func<ScheduleTick, CancellationToken, Task> run,
        Action<ScheduleOptions>? configure = null) =>
        Add(options, name, null, interval, run, configure);

    /// <summary>Runs a class once for each tick of a cron expression, on one of the hosts that declare it.</summary>
    public static GossipOptions AddSchedule<[DynamicallyAccessedMembers(Constructors)] T>(
        this GossipOptions options, string name, string cron, Action<ScheduleOptions>? configure = null) where T : class, IScheduledJob =>
        options.AddSchedule(name, cron, RunAsync<T>, configure);

    /// <summary>Runs a class once for each tick of an interval, on one of the hosts that declare it.</summary>
    public static GossipOptions AddSchedule<[DynamicallyAccessedMembers(Constructors)] T>(
        this GossipOptions options, string name, TimeSpan interval, Action<ScheduleOptions>? configure = null)
        where T : class, IScheduledJob =>
        options.AddSchedule(name, interval, RunAsync<T>, configure);

    static Task RunAsync<[DynamicallyAccessedMembers(Constructors)] T>(ScheduleTick tick, CancellationToken stop)
        where T : class, IScheduledJob =>
        HostApp.CallAsync<T>(tick.Services, job => job.RunAsync(tick, stop));

    static GossipOptions Add(
        GossipOptions options, string name, string? cron, TimeSpan interval, Func<ScheduleTick, CancellationToken, Task> run,
        Action<ScheduleOptions>? configure)
    {
        ArgumentNullException.ThrowIfNull(run);
        var settings = new ScheduleOptions();
        configure?.Invoke(settings);
        options.Schedules[name] = new Schedule(name, cron, interval, settings, run);
        return options;
    }
}
