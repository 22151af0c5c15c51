using ActorCluster.Grains;
using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Rules;

public interface IVault : IGrain
{
    Task Open();

    [ReadOnly]
    Task Inspect();
}

/// <summary>A grain class that implements <see cref="IIncomingGrainFilter"/> filters its own calls.</summary>
public sealed class OwnFilterTests : RuleTest
{
    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(2, false)]
    public void A_grain_that_rejects_everything_serves_no_call(int workers, bool isReadOnly) => Run(
        kinds => kinds.Add<LockedVault>("vault", new GrainKindOptions { Workers = workers }),
        async () =>
        {
            var vault = Client.Vault("a");
            var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(() => isReadOnly ? vault.Inspect() : vault.Open());
            Assert.Equal(ErrorCode.Refused, failure.Error);
            await Probe("another kind").Add(1);
        });

    sealed class LockedVault : Grain<Money>, IVault, IIncomingGrainFilter
    {
        public Task InvokeAsync(IncomingGrainCall call, Func<Task> next) => throw new GrainRefusedException("The vault is locked.");

        public Task Open() => Task.CompletedTask;

        public Task Inspect() => Task.CompletedTask;
    }
}
