using ActorCluster.Grains;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Copies;

public interface IExperiment : IGrain
{
    Task Enroll(int count);

    [ReadOnly]
    Task<string> Groups();

    Task<string> GroupsOfRows();

    [ReadOnly]
    Task<string> ReadGroupsOfRows();
}

/// <summary>Every call sees the same value of an initializer, however likely two of its results are to be equal.</summary>
public sealed class GeneratedValueTests
{
    [Fact]
    public void A_user_stays_in_one_group()
    {
        using var test = GrainTest.OfKinds((kinds, _) => kinds.Add<ExperimentGrain>("experiment"));
        for (var user = 0; user < 40; user++)
        {
            var grain = test.Experiment($"user{user}");
            Assert.Single(Enumerable.Range(0, 10).Select(_ => test.Run(grain.Groups)).Distinct());
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Collection_values_that_were_stored_without_the_member_keep_the_value_that_a_call_has_seen(bool isReadOnly)
    {
        using var test = GrainTest.Of<ExperimentGrain>();
        var grain = test.Experiment(test.Identity);
        Assert.Null(test.Start(() => grain.Enroll(50)).Result);
        Func<Task<string>> read = isReadOnly ? grain.ReadGroupsOfRows : grain.GroupsOfRows;
        var first = test.Run(read);
        test.Restart();
        Assert.Equal(first, test.Run(read));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_call_that_uses_more_such_values_than_one_turn_can_store_fails_until_they_are_stored(bool isReadOnly)
    {
        using var test = GrainTest.Of<ExperimentGrain>();
        var grain = test.Experiment(test.Identity);
        Assert.Null(test.Start(() => grain.Enroll(5000)).Result);
        Func<Task<string>> read = isReadOnly ? grain.ReadGroupsOfRows : grain.GroupsOfRows;

        Assert.Contains("is still storing Row.Group", Assert.ThrowsAny<Exception>(() => test.Run(read)).Message, StringComparison.Ordinal);

        var first = test.Run(read);
        Assert.Equal(5000, first.Length);
        test.Restart();
        Assert.Equal(first, test.Run(read));
    }

    public sealed class Subject
    {
        int? _lazy;

        public int Group { get; set; } = Random.Shared.Next(2);

        public int Lazy => _lazy ??= Random.Shared.Next(2);
    }

    public sealed record EarlierSubject;

    public sealed class Row
    {
        public int Group { get; set; } = Random.Shared.Next(2);
    }

    sealed class ExperimentGrain : Grain<Subject>, IExperiment
    {
        public Task Enroll(int count)
        {
            GetList<EarlierSubject>("rows").AddRange(Enumerable.Range(0, count).Select(_ => new EarlierSubject()));
            return Task.CompletedTask;
        }

        public Task<string> Groups() => Task.FromResult($"{State.Group}{State.Lazy}");

        public Task<string> GroupsOfRows() => Task.FromResult(string.Concat(GetList<Row>("rows").Select(row => row.Group)));

        public Task<string> ReadGroupsOfRows() => GroupsOfRows();
    }
}
