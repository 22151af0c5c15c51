namespace ActorCluster.Generator.Tests;

/// <summary>The search for old copies skips a method that neither keeps nor returns its inputs. That must not hide a warning.</summary>
public sealed class InertCallTests
{
    [Theory]
    [InlineData("_kept = job;", "rule.Use(State.Job);", "rule.Finish();")]
    [InlineData("Shared = job;", "rule.Use(State.Job);", "Rule.Shared.Count++;")]
    [InlineData("job.Next = new();", "State.Job.Next = null; rule.Use(State.Job); _job = State.Job.Next;", "_job.Count++;")]
    [InlineData("return job.Next;", "_job = rule.Use(State.Job);", "_job.Count++;")]
    [InlineData("return new() { Next = job };", "_job = rule.Use(State.Job);", "_job.Next.Count++;")]
    [InlineData("job.Count++;", "_job = State.Job;", "rule.Use(_job);")]
    [InlineData("Shared.Count++;", "Rule.Shared = State.Job;", "rule.Use(State.Job);")]
    [InlineData("_action();", "var job = State.Job; rule.Subscribe(() => _job = job); rule.Use(job);", "_job.Count++;")]
    [InlineData("CountLater(job);", "rule.Use(State.Job);", "")]
    [InlineData("", "rule.CountLater(State.Job);", "")]
    [InlineData("job.Count++;", "rule.Use(State.Job);", "Console.Write(_job.Count); _job = State.Job;")]
    public async Task A_call_that_matters_is_traced(string use, string first, string second)
    {
        var found = await MisuseBuild.RunAsync($$"""
            class Job { public int Count; public Job Next; }
            class Work { public Job Job = new(); }
            class Rule
            {
                public static Job Shared;
                Job _kept;
                Action _action;
                public Job Use(Job job) { {{use}} return null; }
                public void Prepare() => _kept = new();
                public void Finish() => _kept.Count++;
                public void Subscribe(Action action) => _action = action;
                public async void CountLater(Job job) { await Task.Delay(1); job.Count++; }
            }
            interface IWorker : IGrain { Task First(); Task Second(); }
            class Worker(Rule rule) : Grain<Work>, IWorker
            {
                Job _job;
                public async Task First() { {{first}} }
                public async Task Second() { {{second}} }
            }
            """);

        Assert.Contains(found, error => error.Id is "ACTOR061" or "ACTOR062" or "ACTOR067");
    }
}
