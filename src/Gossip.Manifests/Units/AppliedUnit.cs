using System.Globalization;
using Gossip.Core.Primitives;

namespace Gossip.Formats.Units;

/// <summary>What the cluster remembers of a service and its timer, in their <see cref="Inventory"/>.</summary>
/// <param name="Awaited">The objects of the units that must start first.</param>
/// <param name="Clean">The exit codes that are no failure.</param>
sealed record AppliedUnit(
    ObjectName Workload, UnitName Service, string ServiceText, UnitName? Timer, string TimerText, string[] Awaited, int[] Clean)
{
    public const string TextKey = "service-text";

    /// <summary>The paths in which it keeps data on its machine.</summary>
    public string[] Data { get; init; } = [];

    /// <summary>See <see cref="UnitState.CompanionsOf"/>. They count only for the first start, so they are chosen once.</summary>
    public string[] Companions { get; init; } = [];

    /// <summary>The time zone of the machine that applied its timer.</summary>
    public string Zone { get; init; } = UnitTimer.Utc;

    /// <summary>Null if the inventory is not a unit's.</summary>
    public static AppliedUnit? Of(Inventory inventory)
    {
        string Text(string key) => inventory.Record.GetValueOrDefault(key, "");
        string[] List(string key) => Text(key).Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (inventory.Format != FileFormats.Unit
            || inventory.Objects.Where(name => name.Kind is not ("NetworkPolicy" or "PersistentVolumeClaim")).ToArray()
                is not [var workload, ..]
            || UnitName.Parse(Text("service")) is not { } service)
            return null;
        return new AppliedUnit(
            workload, service, Text(TextKey), UnitName.Parse(Text("timer")), Text("timer-text"), List("awaited"),
            [.. List("clean").Select(code => UnitValues.Integer(code, 0, 255) ?? 0)])
        {
            Data = Text("data").Split('\n', StringSplitOptions.RemoveEmptyEntries),
            Companions = List("companions"),
            Zone = inventory.Record.GetValueOrDefault("zone", UnitTimer.Utc),
        };
    }

    public bool Is(UnitName name) => name == Service || name == Timer;

    public void WriteTo(IDictionary<string, string> record)
    {
        (record["service"], record[TextKey]) = (Service.ToString(), ServiceText);
        if (Timer is not null) (record["timer"], record["timer-text"]) = (Timer.ToString(), TimerText);
        if (Data.Length > 0) record["data"] = string.Join('\n', Data);
        if (Companions.Length > 0) record["companions"] = string.Join(' ', Companions);
        if (Zone != UnitTimer.Utc) record["zone"] = Zone;
        record["awaited"] = string.Join(' ', Awaited);
        record["clean"] = string.Join(' ', Clean.Select(code => code.ToString(CultureInfo.InvariantCulture)));
    }
}
