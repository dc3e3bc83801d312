import { maskForProgram } from '../../core/index.ts';
import { scriptDigests } from '../../environment/index.ts';
import { readKubeconfig } from './kubeconfig.ts';
import { pluginOf } from './kubernetes-plugin.ts';

/**
 * The program that a context's user logs in with: an exec plugin, or the command of an old auth provider.
 *
 * @returns its command line without secrets, and plain data that identifies all of it; undefined if there is none
 * @throws ExpectedError when the kubeconfig can't be read
 */
export async function loginProgram(kubeconfig: string, context: string): Promise<{ readonly shown: readonly string[]; readonly is: unknown } | undefined> {
  const { contexts, users } = await readKubeconfig(kubeconfig);
  const user = users.get(contexts.get(context)?.entry('context')?.text('user') ?? '')?.entry('user');
  // Raw, as the library takes them: it passes both to a shell.
  const { 'cmd-path': path, 'cmd-args': args } = { ...(user?.entry('auth-provider')?.raw('config') as Record<string, unknown> | undefined) };
  if (path) {
    const words = `${path as string} ${(args ?? '') as string}`.trim().split(/\s+/);
    return { shown: words, is: [path, args, await scriptDigests(words, { program: '.', args: '.' })] };
  }
  const exec = user?.entry('exec');
  if (!exec) return undefined;
  const plugin = pluginOf(exec, {});
  const words = [exec.text('command')!, ...plugin.args];
  const mask = maskForProgram(plugin.args, Object.fromEntries(plugin.env.map(({ name, value }) => [name, value])));
  return {
    shown: [...plugin.env.map(({ name, value }) => `${name}=${value}`), ...words].map((word) => mask.text(word)),
    is: [plugin.command, plugin.args, plugin.env, await scriptDigests(words, { program: exec.folder, args: '.' })],
  };
}
