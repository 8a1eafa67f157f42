using System.Diagnostics;
using Gossip.Formats.Units;

namespace Gossip.Formats.Tests.Units;

/// <summary>Detects machines without systemd, whose /proc and /sys are files in a directory.</summary>
[SystemTest]
public sealed class VirtualizationTests : IDisposable
{
    readonly DirectoryInfo root = Directory.CreateTempSubdirectory("gossip-vm-");

    public void Dispose() => root.Delete(recursive: true);

    [Theory]
    [InlineData(true, "proc/cpuinfo=flags : sse hypervisor")]
    [InlineData(true, "sys/firmware/devicetree/base/hypervisor/compatible=xen,xen")]
    [InlineData(true, "sys/firmware/devicetree/base/fw-cfg@9020000/name=fw-cfg")]
    [InlineData(true, "sys/class/dmi/id/product_version=Hyper-V UEFI Release v4.1")]
    [InlineData(true, "sys/class/dmi/id/sys_vendor=Amazon EC2", "sys/class/dmi/id/product_name=m7g.large")]
    [InlineData(false, "sys/class/dmi/id/sys_vendor=Amazon EC2", "sys/class/dmi/id/product_name=m7g.metal")]
    [InlineData(false, "sys/firmware/devicetree/base/model=Raspberry Pi 5", "proc/cpuinfo=Features : fp asimd")]
    public async Task The_processor_the_device_tree_or_the_firmware_reveals_a_virtual_machine(bool isVm, params string[] files)
    {
        foreach (var parts in files.Select(file => file.Split('=')))
        {
            root.CreateSubdirectory(Path.GetDirectoryName(parts[0])!);
            await File.WriteAllTextAsync(Path.Combine(root.FullName, parts[0]), parts[1]);
        }
        var script = UnitConditions.DetectVm.Replace("systemd-detect-virt", "absent").Replace(" /", " ./");

        using var shell = Process.Start(new ProcessStartInfo("/bin/sh", ["-c", script]) { WorkingDirectory = root.FullName })!;
        await shell.WaitForExitAsync();
        Assert.Equal(isVm, shell.ExitCode == 0);
    }
}
