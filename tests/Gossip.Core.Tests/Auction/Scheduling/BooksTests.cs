using FsCheck;
using FsCheck.Xunit;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Templates;

namespace Gossip.Core.Tests.Scheduling;

public class BooksTests
{
    static PodTemplate Asking(long cpu) => Some.Template with { Requests = Some.Room(cpu) };

    /// <summary>A1: any order of admissions and ends keeps within the node, and leaks nothing.</summary>
    [Property(MaxTest = 300)]
    public void Books_never_overcommit_and_never_leak(byte[] steps)
    {
        var books = new Books(Some.Room(cpu: 1000, pods: 8));
        var admitted = new Dictionary<PodRun, long>();
        foreach (var step in steps)
        {
            var run = Some.Run(step % 13, (uint)(1 + step % 2));
            var cpu = 50L + 37 * (step % 11);
            if (admitted.Remove(run)) books.Remove(run);
            else if (ResourceFilter.Fits(Some.Room(cpu), books.Free) && admitted.TryAdd(run, cpu))
                books.Admit(run, Asking(cpu), checkRoom: true);
            Assert.True(books.Free.IsWhole);
        }
        Assert.Equal(admitted.Count, books.Count);
        Assert.Equal(1000 - admitted.Values.Sum(), books.Free.Cpu.Value);
    }

    [Fact]
    public void Admitting_what_is_not_free_is_a_bug() =>
        Assert.Throws<InvariantBroken>(() => new Books(Some.Room(100, 1000)).Admit(Some.Run(0), Asking(101), checkRoom: true));

    /// <summary>A1 for devices: no device is ever promised beyond its thousand, and all come back.</summary>
    [Property]
    public void No_device_is_promised_twice(byte[] steps)
    {
        var devices = Devices.WholeOnes("gpu", "T4", 2).With(Devices.WholeOnes("gpu", "A10", 2));
        var books = new Books(Some.Room(1000, 1000, 1000) with { Devices = devices });
        foreach (var step in steps)
        {
            var run = Some.Run(step % 11);
            var template = Some.Template with
            {
                Requests = Some.Room(),
                Device = new DeviceRequest(
                    "gpu", 1 + step % 2, step % 2 == 0 ? 100 + 3 * step : DeviceRequest.Whole, step % 3 == 0 ? ["A10"] : []),
            };
            if (template.Device.Milli > DeviceRequest.Whole) continue;
            if (!books.Remove(run) && ResourceFilter.Fits(template, books.Free)) books.Admit(run, template, checkRoom: true);
            Assert.All(books.Free.Devices.Groups.SelectMany(group => group.Free), free => Assert.InRange(free, 0, DeviceRequest.Whole));
        }
        for (var ordinal = 0; ordinal < 11; ordinal++) books.Remove(Some.Run(ordinal));
        Assert.Equal(devices, books.Free.Devices);
    }

    [Fact]
    public void A_pod_that_ran_before_keeps_its_device()
    {
        var books = new Books(Some.Room(1000, 1000, 10) with { Devices = Devices.WholeOnes("gpu", "T4", 3) });
        var template = Some.Template with { Requests = Some.Room(), Device = new DeviceRequest("gpu", 1, DeviceRequest.Whole, []) };
        var second = new DeviceGrant(0, 0b010);
        Assert.Equal(second, books.Admit(Some.Run(0), template, checkRoom: false, second).Devices);
        Assert.Equal(new DeviceGrant(0, 0b001), books.Admit(Some.Run(1), template, checkRoom: true).Devices);
        Assert.Equal(new DeviceGrant(0, 0b100), books.Admit(Some.Run(2), template, checkRoom: true).Devices);
    }
}
