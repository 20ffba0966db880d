/** Types of process.js, for the build. */
export declare function prepareProcess(name: string): void;
export declare function prepareWorkerProcess(): void;
