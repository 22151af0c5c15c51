using ActorCluster.Grains;

namespace ActorCluster.Cluster.Tests.Hosting;

public interface IJar : IGrain
{
    Task<int> Fill(int count);
}

public interface IJarAudit : IGrain
{
    [ReadOnly]
    Task<int> Count();

    Task EmptySoon();

    Task Empty();

    /// <summary>Adds 100, waits until the caller cancels, and commits.</summary>
    Task FillUntilCanceled(CancellationToken ct);
}

public interface ILid : IGrain
{
    Task<int> Turn();
}

public interface IScrewLid : ILid;

public interface ICounter : IGrain
{
    Task<int> Next();
}

public interface ITopic : IGrain
{
    Task<int> Next();
}

[Grain("admin")]
public interface IReserved : IGrain;

public sealed class Tally
{
    public int Value { get; set; }
}

public abstract class JarBase : Grain<Tally>
{
    /// <summary>Released each time that <see cref="FillUntilCanceled"/> starts.</summary>
    public static SemaphoreSlim Filling { get; } = new(0);

    public async Task FillUntilCanceled(CancellationToken ct)
    {
        await Fill(100);
        Filling.Release();
        await Task.Delay(Timeout.Infinite, ct)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    public Task<int> Fill(int count) => Task.FromResult(State.Value += count);

    public Task<int> Count() => Task.FromResult(State.Value);

    public Task<int> Next() => Fill(1);

    public Task<int> Turn() => Fill(1);

    public Task EmptySoon()
    {
        Remind("empty", TimeSpan.FromMilliseconds(1), grains => grains.JarAudit(Identity).Empty());
        return Task.CompletedTask;
    }

    public Task Empty() => Fill(-State.Value);
}

public sealed class SimpleJar : JarBase, IJar;

public sealed class OtherJar : JarBase, IJar;

/// <summary>Its name selects <see cref="IJar"/>, which is not its first interface.</summary>
public sealed class JarGrain : JarBase, IJarAudit, IJar;

/// <summary>Its name selects no interface, so the first one names its kind.</summary>
public sealed class AuditedContainer : JarBase, IJarAudit, IJar;

[Grain("jar")]
public sealed class PinnedContainer : JarBase, IJarAudit, IJar;

public sealed class NeedyContainer(Uri missing) : JarBase, IJar, IJarAudit
{
    public Uri Missing => missing;
}

public sealed class ScrewLid : JarBase, IScrewLid;

public sealed class OwnCounter : JarBase, ICounter;

public sealed class OwnTopic : JarBase, ITopic;

public sealed class ReservedGrain : JarBase, IReserved;

public sealed class NamelessGrain : JarBase;

public sealed class GenericJar<T> : JarBase, IJar;

public sealed class StatelessJar : IJar
{
    public Task<int> Fill(int count) => Task.FromResult(count);
}
