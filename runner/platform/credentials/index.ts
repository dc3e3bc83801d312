export { anyRequest, isAllowed, overrideIn } from "./allow.ts";
export {
  LoginFailed,
  type Credentials,
  type Destination,
  type Login,
  type LoginHeaders,
  type LoginProblem,
  type RelayedGrants,
} from "./login.ts";
