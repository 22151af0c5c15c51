using System.Runtime.CompilerServices;
using ActorCluster.Serialization;

namespace ActorCluster.Workflows.Tests;

public sealed class TaskContinuationTests
{
    [Fact]
    public void This_runtime_is_supported() => Assert.Null(Record.Exception(() => TaskContinuations.Verify(RuntimeInternals.IsAwaited)));

    [Fact]
    public void A_runtime_without_the_field_is_rejected()
    {
        var error = Assert.Throws<PlatformNotSupportedException>(() => TaskContinuations.Verify(task => Renamed(task) is not null));

        Assert.Contains(Environment.Version.ToString(), error.Message, StringComparison.Ordinal);
        Assert.IsType<MissingFieldException>(error.InnerException);
    }

    [Theory]
    [InlineData(true, true, false)]
    [InlineData(false, false, false)]
    [InlineData(false, true, true)]
    public void A_runtime_in_which_the_field_has_another_meaning_is_rejected(bool beforeRace, bool duringRace, bool afterRace)
    {
        var results = new Queue<bool>([beforeRace, duringRace, afterRace]);

        Assert.Throws<PlatformNotSupportedException>(() => TaskContinuations.Verify(_ => results.Dequeue()));
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "m_renamed")]
    static extern ref object? Renamed(Task task);
}
