namespace EdgeControlPlane;

/// <summary>Numbers and deploys the versions of one function, and rolls back automatically when nodes cannot run a version.</summary>
public sealed class FunctionGrain(IArtifacts artifacts) : Grain<FunctionRecord>, IFunction
{
    const int MaxVersions = 1000;

    /// <summary>The maximum number of active deployments, each with a different selector.</summary>
    const int MaxRunning = 100;

    public Task<FunctionInfo> Register(RegisterFunction function)
    {
        if (State.Settings is null) State.CreatedAt = Now;
        else if (State.Settings.OwnerProjectId != function.OwnerProjectId) throw new GrainRefusedException($"{Identity} belongs to another project");
        State.Settings = function;
        return Task.FromResult(Info);
    }

    public Task<FunctionInfo?> Show() => Task.FromResult(State.Settings is null ? null : Info);

    public Task<RegisterFunction?> Settings() => Task.FromResult(State.Settings);

    public Task<FunctionVersion?> AddVersion(ModuleFacts module)
    {
        if (State.Settings is not { } settings) return Task.FromResult<FunctionVersion?>(null);
        if (State.Versions.Count == MaxVersions) throw new GrainRefusedException($"{Identity} has reached the limit of {MaxVersions} versions");
        var next = new FunctionVersion
        {
            FunctionId = Identity,
            Version = State.Versions.Count + 1,
            Hash = module.Hash,
            SizeBytes = module.SizeBytes,
            Entrypoint = settings.Entrypoint,
            MemoryPages = settings.MemoryPages,
            MaxExecutionMs = settings.MaxExecutionMs,
            Quota = settings.Quota,
            CreatedAt = Now,
        };
        if (State.Versions.LastOrDefault()?.Version is { } newest && newest == next with { Version = newest.Version, CreatedAt = newest.CreatedAt })
            return Task.FromResult<FunctionVersion?>(newest);
        CheckCompatible(next, module);
        State.Versions.Add(new StoredVersion(next, module.Exports));
        return Task.FromResult<FunctionVersion?>(next);
    }

    public async Task<Deployment?> Deploy(Deploy deploy)
    {
        if (State.Settings is null) return null;
        var version = deploy.Version ?? State.Versions.Count;
        if (version < 1 || version > State.Versions.Count)
            throw new GrainRefusedException($"{Identity} has no version {version}: upload a module first");
        var where = (deploy.ToSelector() ?? State.Settings.PopSelector)?.Trim() is { Length: > 0 } some ? some : null;
        if (State.Rollouts.Running.Count() >= MaxRunning && where is not null)
            throw new GrainRefusedException($"the limit of {MaxRunning} concurrent deployments is reached; deploy to all nodes to replace them");
        var selector = PopSelector.Parse(where);
        State.Rollouts = State.Rollouts.Begin(new Deployment
        {
            Id = "",
            FunctionId = Identity,
            Version = version,
            PopSelector = where,
            TargetNodes = await Grains.AllNodes().CountAsync(selector.Matches),
            MaxFailedNodes = deploy.MaxFailedNodes,
            CreatedAt = Now,
        });
        TellFleet();
        return State.Rollouts.All[0];
    }

    public Task<Deployment?> RollBack(int? version)
    {
        if (State.Settings is null) return Task.FromResult<Deployment?>(null);
        var running = State.Rollouts.Running.FirstOrDefault() ?? throw new GrainRefusedException($"no version of {Identity} is deployed");
        if (version < 1 || version > State.Versions.Count) throw new GrainRefusedException($"there is no version {version} to roll back to");
        if (State.Rollouts.WayBack(running, version).Count == 0)
            throw new GrainRefusedException("there is no previous deployment to roll back to; specify a version");
        RollBack(running, "by hand", version);
        return Task.FromResult<Deployment?>(State.Rollouts.All[0]);
    }

    public Task Hear(string node, Report? before, Report? after)
    {
        State.Rollouts = State.Rollouts.Hear(before, -1).Hear(after, 1);
        if (after is { State: FunctionStanding.Failed }
            && State.Rollouts.Running.FirstOrDefault(d => d.Id == after.DeploymentId) is { } deployment
            && deployment.FailedNodes > deployment.MaxFailedNodes)
        {
            RollBack(deployment, $"node {node} cannot run it: {after.Error}", version: null);
        }

        return Task.CompletedTask;
    }

    /// <summary>Deletes the artifacts first. If that fails, the function still exists and the deletion can be retried.</summary>
    public async Task<bool> Delete()
    {
        if (State.Settings is null) return false;
        await artifacts.DeleteAsync(Identity);
        Send(grains => grains.TheFleet().Forget(Identity));
        DeleteState();
        return true;
    }

    public Task List(FunctionSummary? row) => Task.CompletedTask;

    FunctionInfo Info => new()
    {
        Id = Identity,
        OwnerProjectId = State.Settings!.OwnerProjectId,
        Versions = [.. State.Versions.Select(v => v.Version)],
        Deployments = State.Rollouts.All,
        CreatedAt = State.CreatedAt,
    };

    void RollBack(Deployment deployment, string reason, int? version)
    {
        State.Rollouts = State.Rollouts.RollBack(deployment.Id, reason, Now, version);
        TellFleet();
    }

    /// <summary>Sends the fleet the function's complete list of assignments, so the result is correct whatever the fleet held before.</summary>
    void TellFleet()
    {
        var running = State.Rollouts.Running.Select(d => new Assignment(d.Id, State.Versions[d.Version - 1].Version, d.PopSelector)).ToArray();
        Send(grains => grains.TheFleet().Run(Identity, running));
    }

    /// <summary>Checks that the next version keeps the running version's entry point and all of its exports.</summary>
    void CheckCompatible(FunctionVersion next, ModuleFacts module)
    {
        if (State.Rollouts.Running.FirstOrDefault() is not { } deployment) return;
        var running = State.Versions[deployment.Version - 1];
        if (running.Version.Entrypoint != next.Entrypoint)
            throw new GrainRefusedException($"the entrypoint is {next.Entrypoint}, but the running version uses {running.Version.Entrypoint}");
        if (running.Exports.Except(module.Exports, StringComparer.Ordinal).FirstOrDefault() is { } missing)
            throw new GrainRefusedException($"the module does not export {missing}, which the running version {deployment.Version} does");
    }
}
