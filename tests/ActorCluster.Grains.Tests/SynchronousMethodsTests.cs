using System.Reflection;
using ActorCluster.Serialization;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Tests;

public sealed class SynchronousMethodsTests
{
    public static TheoryData<string, bool> Methods
    {
        get
        {
            var methods = new TheoryData<string, bool>();
            foreach (var method in Declared<Synchronous>()) methods.Add(method.Name, true);
            foreach (var method in Declared<MayAwait>()) methods.Add(method.Name, false);
            return methods;
        }
    }

    [Theory]
    [MemberData(nameof(Methods))]
    public void Only_a_method_that_returns_completed_tasks_never_awaits(string name, bool neverAwaits) =>
        Assert.Equal(neverAwaits, SynchronousMethods.NeverAwaits((neverAwaits ? typeof(Synchronous) : typeof(MayAwait)).GetMethod(name)!));

    static MethodInfo[] Declared<T>() => typeof(T).GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly);

    public sealed class Synchronous : ReplicatedGrain<Empty>
    {
        readonly List<int> _numbers = [];

        public Task<int> Result() => Task.FromResult(_numbers.Where(number => number > 0).Sum());

        public Task Completed() => _numbers.Count > 0 ? Task.CompletedTask : Task.FromException(new InvalidOperationException());

        public Task<int> Helper() => Result();

        public ValueTask<int> Value() => new(_numbers.Count);

        public ValueTask Default() => default;

        public async Task<int> AsyncWithoutAwait() => _numbers.Count;

        public Task Sends()
        {
            Send(to => Call(to));
            return Task.CompletedTask;
        }

        public Task Reminds()
        {
            Remind("once", TimeSpan.Zero, me => Call(me));
            RemindAt("at", Now, me => Call(me));
            RemindEvery("every", TimeSpan.FromHours(1), me => Call(me));
            RemindByCalendar("daily", "0 0 * * *", "UTC", me => Call(me));
            StartTimer(TimeSpan.Zero, Timeout.InfiniteTimeSpan, me => Call(me));
            return Task.CompletedTask;
        }

        Task<Empty> Call(IGrainCaller caller) => caller.CallAsync(
            new GrainMethod<Empty, Empty>("/a/b", GrainFormat.Protobuf<Empty>(), GrainFormat.Protobuf<Empty>()), Kind, Identity, new Empty());
    }

    public class MayAwait(Func<Task> callback, Stream stream)
    {
        readonly Task _stored = new TaskCompletionSource().Task;
        readonly List<Task> _tasks = [];

        public async Task Await() => await Task.Yield();

        public Task Helper() => Await();

        public Task Field() => _stored;

        public Task Element() => _tasks[0];

        public Task Cast(object task) => (Task)task;

        public Task Callback() => callback();

        public Task Service() => stream.FlushAsync();

        public Task Background() => Task.Run(_tasks.Clear);

        public Task Overridable() => Hook();

        public Task Recursive() => Recursive();

        public Task NotAwaited()
        {
            _ = stream.FlushAsync();
            return Task.CompletedTask;
        }

        protected virtual Task Hook() => Task.CompletedTask;
    }
}
