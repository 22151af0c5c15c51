using System.Reflection;
using ActorCluster.Serialization;

namespace ActorCluster.Workflows;

/// <summary>
/// Finds the work that one attempt leaves in a <c>DbContext</c> of its workflow's constructor. The next step gets another context, so that work would
/// be lost. It uses the public members of Entity Framework, without a reference to it.
/// </summary>
sealed class EntityContexts(IServiceProvider scope, IReadOnlyList<Type> types)
{
    const BindingFlags Public = BindingFlags.Instance | BindingFlags.Public | BindingFlags.DoNotWrapExceptions;

    readonly List<object> _contexts = [];
    volatile bool _hasFailedSave;

    public static bool IsContext(Type type) => BaseOf(type) is not null;

    /// <summary>Precedes the attempt's code.</summary>
    public void Watch()
    {
        foreach (var context in types.Select(type => Try(() => scope.GetService(type))).OfType<object>())
        {
            EventHandler<EventArgs> noteFailure = (_, _) => _hasFailedSave = true;
            var failed = BaseOf(context.GetType())!.GetEvent("SaveChangesFailed")!;
            failed.AddEventHandler(context, Delegate.CreateDelegate(failed.EventHandlerType!, noteFailure.Target, noteFailure.Method));
            _contexts.Add(context);
        }
    }

    /// <summary>Returns the name of a context with such work, or null. Code that has caught the failure of a save knows that it is lost.</summary>
    public string? FindUnsaved() =>
        !_hasFailedSave && _contexts.Find(context => Try(() => HasWork(context))) is { } found ? TypeNames.Display(found.GetType()) : null;

    static bool HasWork(object context) => Call(Call(context, "get_ChangeTracker")!, "HasChanges") is true
        || Call(Call(context, "get_Database")!, "get_CurrentTransaction") is not null;

    static T? Try<T>(Func<T> use)
    {
        try
        {
            return use();
        }
        catch (Exception e) when (!MemoryShortage.Caused(e))
        {
            return default; // The context is disposed, or cannot be used here, as when it needs an HTTP request.
        }
    }

    static Type? BaseOf(Type? type) => type is null || type.FullName == "Microsoft.EntityFrameworkCore.DbContext" ? type : BaseOf(type.BaseType);

    /// <summary>A derived context can hide a member with one of its own.</summary>
    static object? Call(object target, string method) =>
        (BaseOf(target.GetType()) ?? target.GetType()).GetMethod(method, Public, [])!.Invoke(target, Public, null, null, null);
}
