namespace Gossip.Formats.Units;

/// <summary>What happens to each directive, as <c>Section.Key</c>. A key that ends in <c>*</c> stands for all that start so.</summary>
static class UnitKeys
{
    const Support Yes = Support.Supported, Warn = Support.Warning, No = Support.Rejected;

    /// <summary>The first match counts.</summary>
    public static readonly KeySupport[] All =
    [
        .. Rows(Yes, "Unit", "Description Documentation", "Annotations of the workload"),
        .. Rows(Yes, "Unit", "After Requires Requisite BindsTo BindTo", "[Dependencies](#dependencies) on other applied units"),
        .. Rows(Yes, "Unit", "Condition* Assert*", "See [conditions](#conditions)"),
        .. Rows(Yes, "Service", "Type RemainAfterExit PIDFile GuessMainPID", "See [service types](#service-types)"),
        .. Rows(Yes, "Service", "ExecCondition ExecStartPre ExecStart ExecStartPost ExecStop ExecStopPost", "See [commands](#commands)"),
        .. Rows(Yes, "Service", "Restart RestartSec SuccessExitStatus RestartPreventExitStatus RestartForceExitStatus",
            "See [restarts](#restarts-and-timeouts)"),
        .. Rows(Yes, "Service", "TimeoutSec TimeoutStartSec TimeoutStopSec RuntimeMaxSec KillSignal KillMode",
            "As in systemd. Whatever is left at the end is killed, in every mode."),
        .. Rows(Yes, "Service", "Environment EnvironmentFile UnsetEnvironment", "Files are read on the machine before each command"),
        .. Rows(Yes, "Service", "User Group SupplementaryGroups PermissionsStartOnly AmbientCapabilities NoNewPrivileges",
            "Names are looked up on the machine. Needs `setpriv`, and a node that runs as root."),
        .. Rows(Yes, "Service", "WorkingDirectory UMask Nice LimitNOFILE", "Set for each command"),
        .. Rows(Yes, "Service", "StandardOutput StandardError", "The pod's log, or `null`, `file:`, `append:` and `truncate:`"),
        .. Rows(Yes, "Service", "CPUQuota MemoryMax MemoryLimit TasksMax",
            "Limits, enforced in isolated pods. CPU and memory are reserved."),
        .. Rows(Yes, "Service", "MemoryLow MemoryMin", "The memory to reserve, in place of the limit"),
        .. Rows(Yes, "Service", "DynamicUser", "A user id that follows from the name. It has no entry in the user database."),
        .. Rows(Yes, "Service", "StateDirectory CacheDirectory LogsDirectory RuntimeDirectory ConfigurationDirectory StateDirectoryMode "
            + "CacheDirectoryMode LogsDirectoryMode RuntimeDirectoryMode ConfigurationDirectoryMode", "Created, and never removed"),
        .. Rows(Yes, "Service", "ProtectSystem ProtectHome PrivateTmp ReadWritePaths ReadOnlyPaths InaccessiblePaths ReadWriteDirectories "
            + "ReadOnlyDirectories InaccessibleDirectories BindPaths BindReadOnlyPaths TemporaryFileSystem DevicePolicy DeviceAllow "
            + "PrivateNetwork IPAddressDeny IPAddressAllow", "See [files and network](#files-and-network)"),
        .. Rows(Yes, "Service", "PrivateDevices PrivateIPC PrivateMounts ProtectClock ProtectControlGroups ProtectHostname "
            + "ProtectKernelLogs ProtectKernelModules ProtectKernelTunables", "Runs only on nodes that isolate pods, which implies these"),
        .. Rows(Yes, "Timer", "OnCalendar OnActiveSec OnBootSec OnStartupSec OnUnitActiveSec OnUnitInactiveSec Persistent Unit",
            "See [timers](#timers)"),
        .. Rows(Yes, "Install", "DefaultInstance", "The instance of a template that is given none"),
        .. Rows(Yes, "X-Fleet", "MachineID MachineMetadata MachineOf Conflicts Global Replaces X-ConditionMachineID "
            + "X-ConditionMachineBootID X-ConditionMachineMetadata X-ConditionMachineOf X-Conflicts", "See [placement](#placement)"),

        .. Rows(Warn, "Install", "WantedBy RequiredBy UpheldBy Alias Also", "an applied unit is started without being enabled"),
        .. Rows(Warn, "Unit", "Wants Upholds OnFailure* OnSuccess*", "one unit does not start another, so apply both"),
        .. Rows(Warn, "Unit", "Before", "write After= in the other unit"),
        .. Rows(Warn, "Unit", "PartOf Propagate* ReloadPropagate* StopPropagatedFrom", "use BindsTo= to stop with another unit"),
        .. Rows(Warn, "Unit", "Conflicts", "to keep units on different machines, move it to [X-Fleet]"),
        .. Rows(Warn, "Unit", "StartLimit*", "restarts are not limited"),
        .. Rows(Warn, "Service", "StartLimit* RestartSteps RestartMaxDelaySec RestartMode", "restarts are not limited"),
        .. Rows(Warn, "Unit", "SourcePath RequiresOverridable RequisiteOverridable RequiresMountsFor StopWhenUnneeded RefuseManual* "
            + "AllowIsolate DefaultDependencies IgnoreOnIsolate Job* FailureAction* SuccessAction* RebootArgument CollectMode",
            "the machine's systemd does not run the unit"),
        .. Rows(Warn, "Service", "NotifyAccess", "every process of a notify service may report that it is ready"),
        .. Rows(Warn, "Service", "WatchdogSec WatchdogSignal BusName Sockets NonBlocking ExitType "
            + "FileDescriptorStore* FailureAction RebootArgument USBFunction* OOMPolicy ManagedOOM* Slice Delegate DisableControllers "
            + "Utmp* PAMName KeyringMode RemoveIPC PassEnvironment RootDirectoryStartOnly", "the machine's systemd does not run the unit"),
        .. Rows(Warn, "Service", "ExecReload ReloadSignal", "there is no reload, so use 'gossip units restart UNIT'"),
        .. Rows(Warn, "Service", "Timeout* RuntimeRandomizedExtraSec SendSIG* RestartKillSignal FinalKillSignal",
            "a unit is stopped with KillSignal=, and with SIGKILL after TimeoutStopSec="),
        .. Rows(Warn, "Service", "Syslog* LogLevelMax LogRateLimit* LogExtraFields LogNamespace LogFilterPatterns StandardInput* TTY*",
            "input is empty, and output goes to the pod's log"),
        .. Rows(Warn, "Service", "RuntimeDirectoryPreserve", "the directory is always kept"),
        .. Rows(Warn, "Service", "CPU* Startup* Allowed* MemoryAccounting MemoryHigh MemorySwapMax MemoryZSwap* DefaultMemory* IO* "
            + "BlockIO* TasksAccounting IPAccounting NUMA* Limit* OOMScoreAdjust CoredumpFilter TimerSlackNSec Personality IgnoreSIGPIPE "
            + "ExecSearchPath MountFlags MountAPIVFS", "the process inherits this from its pod"),
        .. Rows(Warn, "Service", "SystemCall* CapabilityBoundingSet SecureBits MemoryDenyWriteExecute LockPersonality RestrictNamespaces "
            + "RestrictRealtime RestrictSUIDSGID RestrictAddressFamilies ProtectProc ProcSubset PrivateUsers ExecPaths NoExecPaths",
            "this hardening is NOT enforced; an isolated pod has its own system call filter and capabilities"),
        .. Rows(Warn, "Timer", "AccuracySec RandomizedDelaySec FixedRandomDelay", "a timer elapses at the exact second"),
        .. Rows(Warn, "Timer", "OnClockChange OnTimezoneChange WakeSystem RemainAfterElapse", "a timer belongs to no machine"),

        .. Rows(No, "Unit", "JoinsNamespaceOf", "units share no private namespace"),
        .. Rows(No, "Service", "LoadCredential* SetCredential* ImportCredential", "use EnvironmentFile=, or a manifest with a Secret"),
        .. Rows(No, "Service", "Root* Extension* MountImages RestrictFileSystems IPCNamespacePath SELinuxContext AppArmorProfile "
            + "SmackProcessLabel", "the unit would run less confined than it asks, so use ProtectSystem=strict or a manifest"),
        .. Rows(No, "Service", "NetworkNamespacePath IPIngressFilterPath IPEgressFilterPath SocketBind* RestrictNetworkInterfaces "
            + "BPFProgram", "units use the machine's network, so write a manifest with a NetworkPolicy"),
    ];

    /// <summary>Null for an unknown key.</summary>
    public static KeySupport? Find(string section, string key)
    {
        var name = $"{section}.{key}";
        return Array.Find(All, row => row.Key[^1] == '*' ? name.AsSpan().StartsWith(row.Key.AsSpan()[..^1]) : name == row.Key);
    }

    static IEnumerable<KeySupport> Rows(Support support, string section, string keys, string note) =>
        keys.Split(' ').Select(key => new KeySupport($"{section}.{key}", support, note));
}
