namespace ActorCluster.Generator.Tests;

/// <summary>Tests the warning for code that expects a <see cref="TimeoutException"/> from a grain call.</summary>
public sealed class TimeoutCatchTests
{
    [Theory]
    [InlineData("try { await cart.Add(1); } catch (TimeoutException) { }")]
    [InlineData("try { Console.WriteLine(await cart.Count().ConfigureAwait(false)); } catch (TimeoutException) { } catch (Exception) { }")]
    [InlineData("try { await Task.WhenAll(new[] { 1 }.Select(n => cart.Add(n))); await Task.Delay(1); } catch (TimeoutException) { }")]
    [InlineData("try { await foreach (var item in cart.Items()) { } } catch (TimeoutException) { }")]
    [InlineData("try { await grains.RunTransactionAsync(() => cart.Add(1)); } catch (TimeoutException) { }")]
    [InlineData("try { await cart.Add(1).WaitAsync(CancellationToken.None); } catch (TimeoutException) { }")]
    [InlineData("try { await cart.Add(1); } catch (Exception e) when (e is TimeoutException) { }")]
    [InlineData("try { await cart.Add(1); } catch (Exception e) when (e is TimeoutException or FormatException) { }")]
    public Task A_clause_around_grain_calls_is_reported(string body) =>
        MisuseBuild.AssertWarningAsync(CallerWith(body), "ACTOR074", "DeadlineExceeded");

    [Theory]
    [InlineData("try { await cart.Add(1).WaitAsync(TimeSpan.FromSeconds(1)); } catch (TimeoutException) { }")]
    [InlineData("try { await cart.Add(1); await Query(); } catch (TimeoutException) { }")]
    [InlineData("var other = Query(); try { await cart.Add(1); await other; } catch (TimeoutException) { }")]
    [InlineData("try { if (await cart.Count() == 0) throw new TimeoutException(); } catch (TimeoutException) { }")]
    [InlineData("try { await cart.Add(1); } catch (TimeoutException) { } catch (RequestFailedException) { }")]
    [InlineData("try { await cart.Add(1); } catch (Exception e) when (e is TimeoutException or RequestFailedException) { }")]
    [InlineData("try { await cart.Add(1); } catch (System.Text.RegularExpressions.RegexMatchTimeoutException) { }")]
    [InlineData("try { await Task.Delay(1); } catch (TimeoutException) { await cart.Add(1); }")]
    public async Task A_clause_with_another_purpose_is_not_reported(string body) => Assert.Empty(await MisuseBuild.RunAsync(CallerWith(body)));

    static string CallerWith(string body) => $$"""
        using System.Threading;
        using ActorCluster.Protocol;
        public interface ICart : IGrain { Task Add(int count); ValueTask<int> Count(); IAsyncEnumerable<int> Items(); }
        class Caller
        {
            Task Query() => Task.CompletedTask;
            async Task Run(IGrainCaller grains, ICart cart) { {{body}} }
        }
        """;
}
