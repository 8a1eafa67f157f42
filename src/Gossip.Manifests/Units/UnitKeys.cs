namespace Gossip.Formats.Units;

/// <summary>What happens to each directive, as <c>Section.Key</c>. A key that ends in <c>*</c> stands for all that start so.</summary>
static class UnitKeys
{
    const Support Yes = Support.Supported, Warn = Support.Warning, No = Support.Rejected;

    const string NotSystemd = "the machine's systemd does not run the unit", Restarts = "See [restarts](#restarts-and-timeouts)";

    /// <summary>The first match counts.</summary>
    public static readonly KeySupport[] All =
    [
        .. Rows(Yes, "Unit", "Description Documentation", "Annotations of the workload"),
        .. Rows(Yes, "Unit", "After Requires Requisite BindsTo BindTo", "[Dependencies](#dependencies) on other applied units"),
        .. Rows(Yes, "Unit", "Condition* Assert*", "See [conditions](#conditions)"),
        .. Rows(Yes, "Service", "Type RemainAfterExit PIDFile GuessMainPID", "See [service types](#service-types)"),
        .. Rows(Yes, "Service", "ExecCondition ExecStartPre ExecStart ExecStartPost ExecStop ExecStopPost", "See [commands](#commands)"),
        .. Rows(Yes, "Service", "Restart RestartSec SuccessExitStatus RestartPreventExitStatus RestartForceExitStatus", Restarts),
        .. Rows(Yes, "Unit", "StartLimitIntervalSec StartLimitInterval StartLimitBurst", Restarts),
        .. Rows(Yes, "Service", "StartLimitIntervalSec StartLimitInterval StartLimitBurst SendSIGKILL", Restarts),
        .. Rows(Yes, "Unit", "RequiresMountsFor", "See [data](#data)"),
        .. Rows(Yes, "Service", "TimeoutSec TimeoutStartSec TimeoutStopSec RuntimeMaxSec KillSignal KillMode",
            "As in systemd. Whatever is left at the end is killed, in every mode."),
        .. Rows(Yes, "Service", "Environment EnvironmentFile UnsetEnvironment", "Files are read on the machine before each command"),
        .. Rows(Yes, "Service", "User Group SupplementaryGroups PermissionsStartOnly AmbientCapabilities NoNewPrivileges",
            "Names are looked up on the machine. Needs `setpriv`, and a node that runs as root."),
        .. Rows(Yes, "Service", $"WorkingDirectory UMask Nice CPUAffinity AllowedCPUs LimitNOFILE {ServiceLimits.Keys}",
            "Set for each command"),
        .. Rows(Yes, "Service", "StandardInput", "`null` or `file:`"),
        .. Rows(Yes, "Service", "StandardOutput StandardError", "The pod's log, or `null`, `file:`, `append:` and `truncate:`"),
        .. Rows(Yes, "Service", "CPUQuota MemoryMax MemoryLimit MemoryHigh MemorySwapMax TasksMax",
            "Limits, which need a node that isolates pods. CPU and memory are reserved. The lower memory limit counts, without swap."),
        .. Rows(Yes, "Service", "CapabilityBoundingSet PrivateUsers SystemCallFilter SystemCallErrorNumber SystemCallArchitectures "
            + "MemoryDenyWriteExecute LockPersonality RestrictNamespaces RestrictRealtime RestrictSUIDSGID RestrictAddressFamilies "
            + "NoExecPaths ExecPaths", "See [sandboxing](#sandboxing)"),
        .. Rows(Yes, "Service", "MemoryLow MemoryMin", "The memory to reserve, in place of the limit"),
        .. Rows(Yes, "Service", "DynamicUser", "A user id that follows from the name. It has no entry in the user database."),
        .. Rows(Yes, "Service", "StateDirectory CacheDirectory LogsDirectory RuntimeDirectory ConfigurationDirectory StateDirectoryMode "
            + "CacheDirectoryMode LogsDirectoryMode RuntimeDirectoryMode ConfigurationDirectoryMode", "Created, and never removed"),
        .. Rows(Yes, "Service", "ProtectSystem ProtectHome PrivateTmp ReadWritePaths ReadOnlyPaths InaccessiblePaths ReadWriteDirectories "
            + "ReadOnlyDirectories InaccessibleDirectories BindPaths BindReadOnlyPaths TemporaryFileSystem DevicePolicy DeviceAllow "
            + "PrivateNetwork IPAddressDeny IPAddressAllow", "See [files and network](#files-and-network)"),
        .. Rows(Yes, "Service", "PrivateDevices PrivateIPC PrivateMounts ProtectClock ProtectControlGroups ProtectHostname "
            + "ProtectKernelLogs ProtectKernelModules ProtectKernelTunables ProtectProc PrivatePIDs RemoveIPC KeyringMode",
            "Runs only on nodes that isolate pods, which implies these"),
        .. Rows(Yes, "Timer", "OnCalendar OnActiveSec OnBootSec OnStartupSec OnUnitActiveSec OnUnitInactiveSec Persistent Unit",
            "See [timers](#timers)"),
        .. Rows(Yes, "Install", "DefaultInstance", "The instance of a template that is given none"),
        .. Rows(Yes, "X-Fleet", "MachineID MachineMetadata MachineOf Conflicts Global Replaces X-ConditionMachineID "
            + "X-ConditionMachineBootID X-ConditionMachineMetadata X-ConditionMachineOf X-Conflicts", "See [placement](#placement)"),

        // Only hints may be ignored. Each is named in full, so that a new setting of systemd does not pass as one.
        .. Rows(Warn, "Install", "WantedBy RequiredBy UpheldBy Alias Also", "an applied unit is started without being enabled"),
        .. Rows(Warn, "Unit", "Wants Upholds OnFailure OnFailureJobMode OnFailureIsolate OnSuccess OnSuccessJobMode",
            "one unit does not start another, so apply both"),
        .. Rows(Warn, "Unit", "Before", "write After= in the other unit"),
        .. Rows(Warn, "Unit", "PartOf PropagatesReloadTo PropagateReloadTo ReloadPropagatedFrom PropagateReloadFrom PropagatesStopTo "
            + "StopPropagatedFrom", "use BindsTo= to stop with another unit"),
        .. Rows(Warn, "Unit", "Conflicts", "to keep units on different machines, move it to [X-Fleet]"),
        .. Rows(Warn, "Service", "RestartSteps RestartMaxDelaySec RestartMode", "restarts wait for RestartSec=, or back off"),
        .. Rows(Warn, "Unit", "SourcePath RequiresOverridable RequisiteOverridable WantsMountsFor StopWhenUnneeded RefuseManualStart "
            + "RefuseManualStop AllowIsolate DefaultDependencies IgnoreOnIsolate JobTimeoutSec JobRunningTimeoutSec JobTimeoutAction "
            + "JobTimeoutRebootArgument StartLimitAction FailureAction FailureActionExitStatus SuccessAction SuccessActionExitStatus "
            + "RebootArgument CollectMode SurviveFinalKillSignal", NotSystemd),
        .. Rows(Warn, "Service", "NotifyAccess", "every process of a notify service may report that it is ready"),
        .. Rows(Warn, "Service", "WatchdogSec WatchdogSignal BusName Sockets NonBlocking ExitType FileDescriptorStoreMax "
            + "FileDescriptorStorePreserve StartLimitAction FailureAction RebootArgument USBFunctionDescriptors USBFunctionStrings "
            + "OOMPolicy ManagedOOMSwap ManagedOOMMemoryPressure ManagedOOMMemoryPressureLimit ManagedOOMMemoryPressureDurationSec "
            + "ManagedOOMPreference MemoryPressureWatch MemoryPressureThresholdSec Delegate DelegateSubgroup DisableControllers "
            + "UtmpIdentifier UtmpMode PassEnvironment SetLoginEnvironment RootDirectoryStartOnly CoredumpReceive SystemCallLog",
            NotSystemd),
        .. Rows(Warn, "Service", "ExecReload ReloadSignal", "there is no reload, so use 'gossip units restart UNIT'"),
        .. Rows(Warn, "Service", "TimeoutAbortSec TimeoutCleanSec TimeoutStartFailureMode TimeoutStopFailureMode "
            + "RuntimeRandomizedExtraSec SendSIGHUP RestartKillSignal FinalKillSignal",
            "a unit is stopped with KillSignal=, and with SIGKILL after TimeoutStopSec="),
        .. Rows(Warn, "Service", "SyslogIdentifier SyslogFacility SyslogLevel SyslogLevelPrefix LogLevelMax LogRateLimitIntervalSec "
            + "LogRateLimitBurst LogExtraFields LogNamespace TTYPath TTYReset TTYVHangup TTYVTDisallocate TTYRows TTYColumns",
            "output goes to the pod's own log, which has a limit"),
        .. Rows(Warn, "Service", "RuntimeDirectoryPreserve", "the directory is always kept"),
        .. Rows(Warn, "Service", "CPUAccounting MemoryAccounting IOAccounting BlockIOAccounting TasksAccounting IPAccounting CPUWeight "
            + "CPUShares CPUQuotaPeriodSec CPUSchedulingPolicy CPUSchedulingPriority CPUSchedulingResetOnFork IOWeight IODeviceWeight "
            + "IODeviceLatencyTargetSec IOSchedulingClass IOSchedulingPriority BlockIOWeight BlockIODeviceWeight DefaultMemoryMin "
            + "DefaultMemoryLow MemoryKSM MemoryZSwapWriteback NUMAPolicy NUMAMask OOMScoreAdjust CoredumpFilter TimerSlackNSec "
            + "IgnoreSIGPIPE MountAPIVFS", "the process inherits this from its pod"),
        .. Rows(Warn, "Service", "StartupCPUWeight StartupCPUShares StartupIOWeight StartupBlockIOWeight StartupAllowedCPUs "
            + "StartupAllowedMemoryNodes StartupMemoryLow DefaultStartupMemoryLow StartupMemoryHigh StartupMemoryMax StartupMemorySwapMax "
            + "StartupMemoryZSwapMax", "it holds only while systemd boots the machine"),
        .. Rows(Warn, "Timer", "AccuracySec RandomizedDelaySec RandomizedOffsetSec FixedRandomDelay",
            "a timer elapses at the exact second"),
        .. Rows(Warn, "Timer", "OnClockChange OnTimezoneChange WakeSystem RemainAfterElapse DeferReactivation",
            "a timer belongs to no machine"),

        .. Rows(No, "Unit", "JoinsNamespaceOf", "units share no private namespace"),
        .. Rows(No, "Service", "LoadCredential* SetCredential* ImportCredential", "use EnvironmentFile=, or a manifest with a Secret"),
        .. Rows(No, "Service", "Root* Extension* MountImage* RestrictFileSystems IPCNamespacePath SELinuxContext AppArmorProfile "
            + "SmackProcessLabel", "the unit would run less confined than it asks, so use ProtectSystem=strict or a manifest"),
        .. Rows(No, "Service", "ProcSubset SecureBits MountFlags PAMName Personality LogFilterPatterns",
            "the unit would run without it, so remove it or empty it in a drop-in"),
        .. Rows(No, "Service", "Slice IOReadBandwidthMax IOWriteBandwidthMax IOReadIOPSMax IOWriteIOPSMax BlockIOReadBandwidth "
            + "BlockIOWriteBandwidth AllowedMemoryNodes MemoryZSwapMax", "limit the unit with CPUQuota=, MemoryMax= and TasksMax="),
        .. Rows(No, "Service", "StandardInputText StandardInputData OpenFile", "use StandardInput=file:PATH"),
        .. Rows(No, "Service", "ExecSearchPath", "write the program's full path"),
        .. Rows(No, "Service", "NetworkNamespacePath IPIngressFilterPath IPEgressFilterPath SocketBind* RestrictNetworkInterfaces "
            + "BPFProgram NFTSet", "units use the machine's network, so write a manifest with a NetworkPolicy"),
    ];

    /// <summary>Whether a rejected key has a value that asks for nothing which a unit lacks.</summary>
    public static bool IsOff(UnitEntry entry) => entry.Value is "" or "infinity"
        || entry.Section == "Service" && entry.Value != "0" && UnitValues.Boolean(entry.Value) == false
        || (entry.Key, entry.Value) is ("Slice", "system.slice") or ("ProcSubset", "all") or ("SecureBits", "keep-caps");

    /// <summary>Null for an unknown key.</summary>
    public static KeySupport? Find(string section, string key)
    {
        var name = $"{section}.{key}";
        return Array.Find(All, row => row.Key[^1] == '*' ? name.AsSpan().StartsWith(row.Key.AsSpan()[..^1]) : name == row.Key);
    }

    static IEnumerable<KeySupport> Rows(Support support, string section, string keys, string note) =>
        keys.Split(' ').Select(key => new KeySupport($"{section}.{key}", support, note));
}
